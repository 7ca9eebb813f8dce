#include "storage/remote/file_store.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <atomic>
#include <set>
#include <utility>

#include "common/status.h"
#include "common/uuid.h"
#include "storage/disk/error_policy.h"

namespace barnabas::storage {
namespace {

constexpr size_t kSuffixBytes = 52;  // the most that an incomplete file adds to its object's name

// Keeps the codes that mean the same for a disk and a store.
absl::Status store_error(const absl::Status& status) {
  if (status.ok() || lacks_room(status) || absl::IsPermissionDenied(status) ||
      absl::IsAborted(status)) {
    return status;
  }
  // The advice after a failed sync is meant for a data directory.
  return absl::UnavailableError(status.message().substr(0, status.message().find("; usual cause")));
}

std::string folder_of(const std::string& key) { return key.substr(0, key.rfind('/') + 1); }

class FileStore final : public ObjectStore {
 public:
  FileStore(MakeDisk make_disk, std::string directory, Random& random,
            RemoveIfEmpty remove_if_empty)
      : make_disk_(std::move(make_disk)),
        remove_if_empty_(std::move(remove_if_empty)),
        root_(std::move(directory)),
        writer_(Uuid::make(random)) {
    while (root_.size() > 1 && root_.ends_with('/')) root_.pop_back();
  }

  std::string url() const override { return absl::StrCat("file://", path_of("")); }

 private:
  std::string path_of(const std::string& key) const {
    return absl::StrCat(root_, root_ == "/" ? "" : "/", key);
  }

  absl::Status check_root() const {
    if (reader_->exists(root_)) return absl::OkStatus();
    return absl::FailedPreconditionError(
        absl::StrCat("the directory ", root_, " is missing; create or mount it"));
  }

  absl::Status put_object(const std::string& key, const ObjectBody& body) override {
    RETURN_IF_ERROR(check_root());
    // The name is a key, so that a listing finds the file after a crash. It is unique, so that an
    // attempt that hung cannot rename the incomplete file of a later one.
    const std::string name = key.substr(folder_of(key).size(), kMaxObjectNameBytes - kSuffixBytes);
    const std::string partial = path_of(
        absl::StrCat(folder_of(key), name, ".", writer_.text(), "-", ++attempts_, ".partial"));
    const std::shared_ptr<Disk> disk = make_disk_();
    const absl::Status status = write_and_rename(*disk, partial, key, body);
    if (!status.ok()) disk->unlink(partial).IgnoreError();
    return store_error(status);
  }

  absl::Status write_and_rename(Disk& disk, const std::string& partial, const std::string& key,
                                const ObjectBody& body) {
    RETURN_IF_ERROR(disk.make_directories(parent_directory(partial)));
    ASSIGN_OR_RETURN(const FilePtr file, disk.open(partial, OpenMode::kCreate));
    RETURN_IF_ERROR(body.for_each_piece(
        [&](uint64_t at, std::string_view piece) { return file->write(at, {piece}); }));
    RETURN_IF_ERROR(disk.sync_and_wait({.files = {file}, .directories = {}}));
    file->evict_from_page_cache(0, body.size);
    RETURN_IF_ERROR(disk.rename(partial, path_of(key)));
    SyncSet names{.files = {}, .directories = {root_}};
    for (size_t slash = key.find('/'); slash != key.npos; slash = key.find('/', slash + 1)) {
      names.directories.push_back(path_of(key.substr(0, slash)));
    }
    return disk.sync_and_wait(names);
  }

  absl::StatusOr<std::string> get_range(const std::string& key, uint64_t at, size_t size) override {
    const absl::StatusOr<FilePtr> file = reader_->open(path_of(key), OpenMode::kRead);
    if (absl::IsNotFound(file.status())) {
      RETURN_IF_ERROR(check_root());
      return absl::NotFoundError("it does not exist");
    }
    if (!file.ok()) return store_error(file.status());
    std::string bytes(size, '\0');
    const absl::StatusOr<size_t> got = (*file)->read(at, absl::MakeSpan(bytes));
    if (!got.ok()) return store_error(got.status());
    bytes.resize(*got);
    return bytes;
  }

  absl::StatusOr<ObjectPage> list_page(const std::string& folder,
                                       const std::string& token) override {
    ObjectPage page;
    RETURN_IF_ERROR(store_error(collect(folder, token, page.objects)));
    RETURN_IF_ERROR(check_root());
    if (page.objects.size() == kMaxObjectsPerCall) page.next = page.objects.back().key;
    return page;
  }

  absl::StatusOr<ObjectPage> list_level(const std::string& folder,
                                        const std::string& /*token*/) override {
    const absl::StatusOr<std::vector<std::string>> names = names_in(folder);
    RETURN_IF_ERROR(store_error(names.status()));
    ObjectPage page;
    for (const std::string& name : *names) {
      std::string path = absl::StrCat(folder, name, "/");
      if (is_object_folder(path) && !is_file(path)) page.folders.push_back(std::move(path));
    }
    RETURN_IF_ERROR(check_root());
    return page;
  }

  // Another program's file can have the name of a folder.
  bool is_file(const std::string& folder) const {
    const std::string path = path_of(folder);
    return reader_->exists(path.substr(0, path.size() - 1)) && !reader_->exists(path);
  }

  absl::StatusOr<std::vector<std::string>> names_in(const std::string& folder) const {
    absl::StatusOr<std::vector<std::string>> names = reader_->list(path_of(folder));
    if (names.ok() || (!absl::IsNotFound(names.status()) && !is_file(folder))) return names;
    return std::vector<std::string>();
  }

  // Adds the keys above `after` in order, until the page is full.
  absl::Status collect(const std::string& folder, const std::string& after,
                       std::vector<ObjectEntry>& out) {
    ASSIGN_OR_RETURN(const std::vector<std::string> names, names_in(folder));
    std::set<std::string> entries;
    for (const std::string& name : names) {
      if (is_object_key(folder + name)) entries.insert(folder + name);
      if (is_object_folder(folder + name + "/")) entries.insert(folder + name + "/");
    }
    for (const std::string& entry : entries) {
      if (out.size() == kMaxObjectsPerCall) break;
      if (entry.ends_with('/')) {
        if (entry > after || after.starts_with(entry)) RETURN_IF_ERROR(collect(entry, after, out));
      } else if (entry > after && !reader_->list(path_of(entry)).ok()) {
        const absl::StatusOr<FilePtr> file = reader_->open(path_of(entry), OpenMode::kRead);
        if (absl::IsNotFound(file.status())) continue;
        RETURN_IF_ERROR(file.status());
        out.push_back({entry, (*file)->size()});
      }
    }
    return absl::OkStatus();
  }

  absl::Status remove_objects(const std::vector<std::string>& keys) override {
    const std::shared_ptr<Disk> disk = make_disk_();
    std::set<std::string> folders;
    for (const std::string& key : keys) {
      RETURN_IF_ERROR(store_error(unlink_if_exists(*disk, path_of(key))));
      folders.insert(parent_directory(path_of(key)));
    }
    RETURN_IF_ERROR(check_root());
    RETURN_IF_ERROR(store_error(
        disk->sync_and_wait({.files = {}, .directories = {folders.begin(), folders.end()}})));
    for (const std::string& folder : folders) remove_empty_folders(folder);
    return absl::OkStatus();
  }

  // Also its parents, but not the outermost folder, which all topics share. A failure leaves only
  // an empty folder. A put that loses its folder this way fails, and its caller retries.
  void remove_empty_folders(std::string folder) const {
    while (remove_if_empty_ && parent_directory(folder).size() > root_.size() &&
           remove_if_empty_(folder)) {
      folder = parent_directory(folder);
    }
  }

  const MakeDisk make_disk_;
  const RemoveIfEmpty remove_if_empty_;
  const std::shared_ptr<Disk> reader_ = make_disk_();
  std::string root_;
  const Uuid writer_;
  std::atomic<uint64_t> attempts_{0};
};

}  // namespace

std::unique_ptr<ObjectStore> make_file_store(MakeDisk make_disk, std::string directory,
                                             Random& random, RemoveIfEmpty remove_if_empty) {
  return std::make_unique<FileStore>(std::move(make_disk), std::move(directory), random,
                                     std::move(remove_if_empty));
}

}  // namespace barnabas::storage
