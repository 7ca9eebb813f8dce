#include "broker/tier/objects/store.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <set>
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
  absl::Status status = attempts_ == nullptr ? run() : attempts_(run);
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

void Store::excuse_markers_except(const std::string& own) {
  MutexLock lock(mutex_);
  own_ = own;
}

absl::Status Store::excuse_marker(const absl::Status& status, const std::string& key) {
  if (!absl::IsFailedPrecondition(status)) return status;
  const std::string owner = key.substr(0, key.find('/'));
  if (MutexLock lock(mutex_); own_.value_or(owner) == owner) return status;
  ASSIGN_OR_RETURN(const std::vector<std::string> topics, objects_.list_folders(owner + "/"));
  return topics.empty() ? status : absl::OkStatus();
}

Store::Health Store::health() const {
  MutexLock lock(mutex_);
  return {counts_, running_.empty() ? Duration::zero() : clock_.now() - running_.begin()->second};
}

absl::Status Store::claim(const Uuid& owner) {
  if (absl::Status refusal = objects_.check_claimable(); !refusal.ok()) {
    return counted(kCheck, 0, [&] { return refusal; });  // so that health() shows it
  }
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
    RETURN_IF_ERROR(counted(kGet, part, [&]() -> absl::Status {
      absl::StatusOr<std::string> got = owned.get(key, at + out.size(), part);
      if (absl::IsFailedPrecondition(got.status())) {
        RETURN_IF_ERROR(excuse_marker(got.status(), key));
        got = objects_.get(key, at + out.size(), part);
      }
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
      absl::StatusOr<storage::ObjectPage> got = owned.list(folder, page.next);
      RETURN_IF_ERROR(excuse_marker(got.status(), folder));
      ASSIGN_OR_RETURN(page, got.ok() ? std::move(got) : objects_.list(folder, page.next));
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

absl::StatusOr<std::vector<std::string>> Store::folders(const std::string& folder) {
  ASSIGN_OR_RETURN(storage::OwnedStore owned, owned_for(objects_, folder));
  std::vector<std::string> out;
  RETURN_IF_ERROR(counted(kList, 0, [&]() -> absl::Status {
    ASSIGN_OR_RETURN(out, objects_.list_folders(folder));
    return excuse_marker(owned.check(), folder);
  }));
  return out;
}

absl::StatusOr<std::vector<Uuid>> Store::owners() {
  constexpr std::string_view kMarkers = "owners/";
  std::set<Uuid> out;
  RETURN_IF_ERROR(counted(kList, 0, [&]() -> absl::Status {
    ASSIGN_OR_RETURN(const std::vector<std::string> all, objects_.list_folders(""));
    for (const std::string& folder : all) {
      if (const auto owner = metadata::owner_of_tier_key(folder)) out.insert(*owner);
    }
    return absl::OkStatus();
  }));
  storage::ObjectPage page;
  do {
    RETURN_IF_ERROR(counted(kList, 0, [&]() -> absl::Status {
      ASSIGN_OR_RETURN(page, objects_.list(std::string(kMarkers), page.next));
      return absl::OkStatus();
    }));
    for (const storage::ObjectEntry& marker : page.objects) {
      const std::string name = marker.key.substr(kMarkers.size());
      const absl::StatusOr<Uuid> owner = Uuid::parse(name.substr(0, name.find('.')));
      if (owner.ok() && name == owner->text() + ".id") out.insert(*owner);
    }
  } while (!page.next.empty());
  return std::vector<Uuid>(out.begin(), out.end());
}

}  // namespace barnabas::tier
