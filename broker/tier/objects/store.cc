#include "broker/tier/objects/store.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "common/status.h"
#include "metadata/tiered_store.h"
#include "storage/remote/owned_store.h"

namespace barnabas::tier {
namespace {

absl::StatusOr<storage::OwnedStore> owned_for(storage::ObjectStore& objects,
                                              const std::string& key) {
  const std::optional<Uuid> owner = metadata::owner_of_tier_key(key);
  if (!owner.has_value()) return absl::InvalidArgumentError(absl::StrCat(key, " has no owner"));
  return storage::OwnedStore(objects, *owner);
}

}  // namespace

absl::Status Store::counted(Call call, size_t bytes, absl::FunctionRef<absl::Status()> run) {
  uint64_t number = 0;
  {
    MutexLock lock(mutex_);
    number = ++started_;
    running_[number] = clock_.now();
  }
  absl::Status status = run();
  MutexLock lock(mutex_);
  running_.erase(number);
  Counts& counts = counts_[call];
  ++counts.calls;
  counts.errors += status.ok() ? 0 : 1;
  counts.bytes += status.ok() ? bytes : 0;
  counts.last = status;
  counts.last_at = clock_.now();
  return status;
}

Store::Health Store::health() const {
  MutexLock lock(mutex_);
  return {counts_, running_.empty() ? Duration::zero() : clock_.now() - running_.begin()->second};
}

absl::Status Store::claim(const Uuid& owner) {
  return counted(kCheck, 0, [&] { return storage::OwnedStore(objects_, owner).claim(); });
}

absl::Status Store::check(const Uuid& owner) {
  return counted(kCheck, 0, [&] { return storage::OwnedStore(objects_, owner).check(); });
}

absl::Status Store::refresh(const Uuid& owner) {
  return counted(kCheck, 0, [&] { return storage::OwnedStore(objects_, owner).refresh(); });
}

absl::Status Store::repair(const Uuid& owner, const std::vector<std::string>& witnesses) {
  return counted(kCheck, 0, [&] { return storage::OwnedStore(objects_, owner).repair(witnesses); });
}

absl::Status Store::put(const std::string& key, const std::string& bytes) {
  ASSIGN_OR_RETURN(storage::OwnedStore owned, owned_for(objects_, key));
  const storage::ObjectBody body{bytes.size(), [&](uint64_t at, absl::Span<char> into) {
                                   bytes.copy(into.data(), into.size(), at);
                                   return absl::OkStatus();
                                 }};
  return counted(kPut, bytes.size(), [&] { return owned.put(key, body); });
}

absl::StatusOr<std::string> Store::get(const std::string& key, uint64_t at, size_t size) {
  ASSIGN_OR_RETURN(storage::OwnedStore owned, owned_for(objects_, key));
  std::string out;
  while (out.size() < size) {
    const size_t part = std::min(size - out.size(), storage::kMaxObjectReadBytes);
    RETURN_IF_ERROR(counted(kGet, part, [&] {
      absl::StatusOr<std::string> got = owned.get(key, at + out.size(), part);
      if (absl::IsNotFound(got.status()) || absl::IsOutOfRange(got.status())) {
        return absl::DataLossError(got.status().message());
      }
      if (got.ok()) out = out.empty() ? std::move(*got) : out + *got;
      return got.status();
    }));
  }
  return out;
}

absl::Status Store::list(const std::string& folder,
                         absl::FunctionRef<absl::Status(std::vector<storage::ObjectEntry>)> each) {
  ASSIGN_OR_RETURN(storage::OwnedStore owned, owned_for(objects_, folder));
  storage::ObjectPage page;
  do {
    RETURN_IF_ERROR(counted(kList, 0, [&]() -> absl::Status {
      ASSIGN_OR_RETURN(page, owned.list(folder, page.next));
      return absl::OkStatus();
    }));
    RETURN_IF_ERROR(each(std::move(page.objects)));
  } while (!page.next.empty());
  return absl::OkStatus();
}

absl::Status Store::remove(const std::vector<std::string>& keys) {
  for (auto next = keys.begin(); next != keys.end();) {
    ASSIGN_OR_RETURN(storage::OwnedStore owned, owned_for(objects_, *next));
    const auto first = next;
    next += std::min<std::ptrdiff_t>(keys.end() - next, storage::kMaxObjectsPerCall);
    RETURN_IF_ERROR(counted(kRemove, 0, [&] { return owned.remove({first, next}); }));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<Uuid>> Store::owners() {
  constexpr std::string_view kMarkers = "owners/";
  std::vector<Uuid> out;
  storage::ObjectPage page;
  do {
    ASSIGN_OR_RETURN(page, objects_.list(std::string(kMarkers), page.next));
    for (const storage::ObjectEntry& marker : page.objects) {
      const std::string name = marker.key.substr(kMarkers.size());
      const absl::StatusOr<Uuid> owner = Uuid::parse(name.substr(0, name.find('.')));
      if (owner.ok() && name == owner->text() + ".id") out.push_back(*owner);
    }
  } while (!page.next.empty());
  std::ranges::sort(out);
  return out;
}

}  // namespace barnabas::tier
