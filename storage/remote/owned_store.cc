#include "storage/remote/owned_store.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <algorithm>

#include "common/status.h"

namespace barnabas::storage {
namespace {

constexpr char kLacksMarker[] =
    " is missing or damaged, so this is not the store that holds the objects; check the URL, the "
    "endpoint and the mount";

}  // namespace

// S3 and Ceph admit that a key is absent only to a client that may list the whole bucket.
absl::StatusOr<std::string> OwnedStore::read(const std::string& key, uint64_t at, size_t size) {
  absl::StatusOr<std::string> bytes = store_.get(key, at, size);
  if (!absl::IsPermissionDenied(bytes.status())) return bytes;
  const std::string folder = key.substr(0, key.rfind('/') + 1);
  for (std::string token;;) {
    const absl::StatusOr<ObjectPage> page = store_.list(folder, token);
    if (!page.ok() || std::ranges::count(page->objects, key, &ObjectEntry::key) > 0) return bytes;
    if (page->next.empty()) break;
    token = page->next;
  }
  return absl::NotFoundError(absl::StrCat("read ", store_.url(), key, ": it does not exist"));
}

absl::Status OwnedStore::claim() {
  const std::string folder = "owners/" + owner_ + "/";
  const std::string probe = folder + "probe.txt";
  const auto broken = [&](const char* how) {
    return absl::FailedPreconditionError(
        absl::StrCat(store_.url(), " ", how, "; check the URL and the endpoint"));
  };
  absl::Status written = store_.put(probe, ObjectBody::of(owner_));
  // A server that ignores the requested encryption has stored the probe.
  if (absl::IsFailedPrecondition(written)) store_.remove({probe}).IgnoreError();
  if (!written.ok()) return written;
  const absl::StatusOr<std::string> bytes = read(probe, 1, owner_.size() - 1);
  if (!bytes.ok() && !absl::IsNotFound(bytes.status())) return bytes.status();
  if (!bytes.ok() || *bytes != owner_.substr(1)) return broken("does not return what was written");
  ObjectPage page;
  do {
    ASSIGN_OR_RETURN(page, store_.list(folder, page.next));
  } while (page.objects.empty() && !page.next.empty());
  if (page.objects.empty()) return broken("does not list what was written");
  RETURN_IF_ERROR(store_.remove({probe}));
  absl::Status removed = read(probe, 0, 1).status();
  if (removed.ok()) return broken("keeps what was deleted");
  if (!absl::IsNotFound(removed)) return removed;
  return store_.put(marker(), ObjectBody::of(owner_));
}

absl::Status OwnedStore::check() {
  const absl::StatusOr<std::string> bytes = read(marker(), 0, owner_.size());
  if (bytes.ok() && *bytes == owner_) return absl::OkStatus();
  if (!bytes.ok() && !absl::IsNotFound(bytes.status()) && !absl::IsOutOfRange(bytes.status())) {
    return bytes.status();
  }
  return absl::FailedPreconditionError(absl::StrCat(store_.url(), marker(), kLacksMarker));
}

bool OwnedStore::lacks_marker(const absl::Status& status) {
  return absl::IsFailedPrecondition(status) && absl::EndsWith(status.message(), kLacksMarker);
}

absl::Status OwnedStore::refresh() {
  RETURN_IF_ERROR(check());
  return store_.put(marker(), ObjectBody::of(owner_));
}

absl::Status OwnedStore::repair(const std::vector<std::string>& witnesses) {
  absl::Status checked = check();
  if (!lacks_marker(checked)) return checked;
  for (const std::string& key : witnesses) {
    absl::Status found = read(key, 0, 1).status();
    if (found.ok()) return store_.put(marker(), ObjectBody::of(owner_));
    if (!absl::IsNotFound(found) && !absl::IsOutOfRange(found)) return found;
  }
  return checked;
}

absl::Status OwnedStore::put(const std::string& key, const ObjectBody& body) {
  RETURN_IF_ERROR(check());  // or records would fill the disk under an empty mount point
  RETURN_IF_ERROR(store_.put(key, body));
  return check();
}

absl::StatusOr<std::string> OwnedStore::get(const std::string& key, uint64_t at, size_t size) {
  absl::StatusOr<std::string> bytes = read(key, at, size);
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
