#include "storage/remote/owned_store.h"

#include <absl/strings/str_cat.h>

#include "common/status.h"

namespace barnabas::storage {

absl::Status OwnedStore::claim() {
  const std::string folder = "owners/" + owner_ + "/";
  const std::string probe = folder + "probe.txt";
  const auto broken = [&](const char* how) {
    return absl::FailedPreconditionError(
        absl::StrCat(store_.url(), " ", how, "; check the URL and the endpoint"));
  };
  RETURN_IF_ERROR(store_.put(probe, ObjectBody::of(owner_)));
  const absl::StatusOr<std::string> read = store_.get(probe, 1, owner_.size() - 1);
  if (!read.ok() && !absl::IsNotFound(read.status())) return read.status();
  if (!read.ok() || *read != owner_.substr(1)) return broken("does not return what was written");
  ObjectPage page;
  do {
    ASSIGN_OR_RETURN(page, store_.list(folder, page.next));
  } while (page.objects.empty() && !page.next.empty());
  if (page.objects.empty()) return broken("does not list what was written");
  RETURN_IF_ERROR(store_.remove({probe}));
  absl::Status removed = store_.get(probe, 0, 1).status();
  if (removed.ok()) return broken("keeps what was deleted");
  if (!absl::IsNotFound(removed)) return removed;
  return store_.put(marker(), ObjectBody::of(owner_));
}

absl::Status OwnedStore::check() {
  const absl::StatusOr<std::string> read = store_.get(marker(), 0, owner_.size());
  if (read.ok() && *read == owner_) return absl::OkStatus();
  if (!read.ok() && !absl::IsNotFound(read.status()) && !absl::IsOutOfRange(read.status())) {
    return read.status();
  }
  return absl::FailedPreconditionError(
      absl::StrCat(store_.url(), marker(),
                   " is missing or damaged, so this is not the store that "
                   "holds the objects; check the URL, the endpoint and the mount"));
}

absl::Status OwnedStore::put(const std::string& key, const ObjectBody& body) {
  RETURN_IF_ERROR(check());  // or records would fill the disk under an empty mount point
  RETURN_IF_ERROR(store_.put(key, body));
  return check();
}

absl::StatusOr<std::string> OwnedStore::get(const std::string& key, uint64_t at, size_t size) {
  absl::StatusOr<std::string> bytes = store_.get(key, at, size);
  if (absl::IsNotFound(bytes.status())) RETURN_IF_ERROR(check());
  return bytes;
}

absl::StatusOr<ObjectPage> OwnedStore::list(const std::string& folder, const std::string& token) {
  ASSIGN_OR_RETURN(ObjectPage page, store_.list(folder, token));
  RETURN_IF_ERROR(check());
  return page;
}

absl::Status OwnedStore::remove(const std::vector<std::string>& keys) {
  RETURN_IF_ERROR(store_.remove(keys));
  return check();
}

}  // namespace barnabas::storage
