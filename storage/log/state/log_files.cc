#include "storage/log/state/log_files.h"

#include <algorithm>
#include <utility>

#include "common/crc32c.h"
#include "common/probe.h"
#include "common/status.h"
#include "storage/log/segment/file_names.h"

namespace barnabas::storage {

absl::Status LogFiles::usable() const {
  if (!failure_.ok()) return failure_;
  if (closed_) return absl::FailedPreconditionError(absl::StrCat(directory(), " is closed"));
  return absl::OkStatus();
}

void LogFiles::fail(const absl::Status& status) {
  if (failure_.ok()) failure_ = annotate(status, absl::StrCat("the log ", directory(), " failed"));
}

absl::Status LogFiles::failed_with(const absl::Status& status) {
  if (!status.ok() && !absl::IsResourceExhausted(status)) fail(status);
  return status;
}

absl::Status LogFiles::failed_halfway(const absl::Status& status) {
  if (!absl::IsResourceExhausted(status)) return failed_with(status);
  return failed_with(absl::FailedPreconditionError(
      absl::StrCat("in the middle of a truncation: ", status.message())));
}

void LogFiles::mark_dirty(const FilePtr& file) {
  if (std::ranges::find(dirty_files_, file) == dirty_files_.end()) dirty_files_.push_back(file);
}

void LogFiles::mark_created(const std::vector<FilePtr>& files) {
  for (const FilePtr& file : files) mark_dirty(file);
  directory_dirty_ = true;
}

// partition.metadata is created with the directory, and synced with the first records.
absl::Status LogFiles::mark_directory_new() {
  directory_dirty_ = parent_dirty_ = true;
  const absl::StatusOr<std::string> identity = read_file(disk(), identity_path(directory()));
  if (identity.ok()) unsynced_identity_ = crc32c(*identity);
  return absl::IsNotFound(identity.status()) ? absl::OkStatus() : identity.status();
}

// Queues partition.metadata for a sync. It is not kept open, because very many logs may stay empty.
// So the kernel may have forgotten a failed writeback (P13), which the checksum reveals.
absl::Status LogFiles::mark_identity_dirty() {
  if (!unsynced_identity_.has_value()) return absl::OkStatus();
  const std::string path = identity_path(directory());
  ASSIGN_OR_RETURN(const FilePtr file, disk().open(path, OpenMode::kReadWrite));
  std::string text(file->size(), '\0');
  RETURN_IF_ERROR(file->read(0, absl::MakeSpan(text)).status());
  if (crc32c(text) != *unsynced_identity_) {
    return absl::DataLossError(path + " has changed since it was written");
  }
  mark_dirty(file);
  unsynced_identity_.reset();
  return absl::OkStatus();
}

absl::Status LogFiles::replace(const std::string& path, std::string_view bytes) {
  const std::string aside = absl::StrCat(path, kTemporarySuffix.data());
  ASSIGN_OR_RETURN(const FilePtr file, write_file(disk(), aside, bytes));
  // Not synced first: recovery rebuilds a torn file.
  RETURN_IF_ERROR(disk().rename(aside, path));
  mark_created({file});
  return absl::OkStatus();
}

SyncSet LogFiles::begin_round() {
  in_flight_ = {.files = std::exchange(dirty_files_, {}), .directories = {}};
  if (std::exchange(directory_dirty_, false)) in_flight_.directories.push_back(directory());
  if (std::exchange(parent_dirty_, false)) {
    in_flight_.directories.push_back(parent_directory(directory()));
  }
  return in_flight_;
}

void LogFiles::end_round(bool covers_truncations) {
  in_flight_ = {};
  if (covers_truncations) truncation_pending_ = false;
}

absl::Status LogFiles::sync_directory() const {
  return storage::sync_directory(disk(), directory());
}

// Includes the flush round in progress, which may never complete.
SyncSet LogFiles::all_unsynced() const {
  SyncSet set = in_flight_;
  set.files.insert(set.files.end(), dirty_files_.begin(), dirty_files_.end());
  set.directories.push_back(directory());
  return set;
}

// Makes a truncation durable before an append. Otherwise a crash could mix new and dropped batches
// into a log that never existed, and recovery could not tell: the offsets may line up, and the new
// batches may have an older epoch. Usually a flush round has already done the work.
absl::Status LogFiles::sync_pending_truncation() {
  if (!truncation_pending_ && !rollback_pending_) return absl::OkStatus();
  INJECTED_BUG("storage: what replaces a suffix may be there before it is gone",
               return absl::OkStatus());
  reached("storage: an append waited for a truncation to be durable");
  RETURN_IF_ERROR(disk().sync_and_wait(all_unsynced()));
  truncation_pending_ = rollback_pending_ = false;
  return absl::OkStatus();
}

absl::Status LogFiles::close() {
  SyncSet set = all_unsynced();
  if (parent_dirty_) set.directories.push_back(parent_directory(directory()));
  // The log must stay dirty until the sync succeeds, or the journal would discard the only copy.
  RETURN_IF_ERROR(failed_with(disk().sync_and_wait(set)));
  closed_ = true;
  in_flight_ = {};
  dirty_files_.clear();
  return absl::OkStatus();
}

absl::Status DeletedFiles::add(Disk& disk, const std::string& path, uint64_t generation) {
  // Use a unique name: another segment with this base offset may be deleted before this file is
  // removed.
  const std::string aside =
      absl::StrCat(path, ".", generation, ".", files_.size(), kDeletedSuffix.data());
  absl::Status renamed = disk.rename(path, aside);
  if (renamed.ok()) files_.push_back({{&disk, aside}, std::nullopt});
  return absl::IsNotFound(renamed) ? absl::OkStatus() : renamed;
}

std::vector<DeletedFile> DeletedFiles::take_due(size_t at_most, Instant now,
                                                std::chrono::milliseconds delay) {
  for (Entry& entry : files_) {
    if (!entry.due.has_value()) entry.due = now + delay;
  }
  std::vector<DeletedFile> taken;
  while (taken.size() < at_most && !files_.empty() && *files_.front().due <= now) {
    taken.push_back(std::move(files_.front().file));
    files_.pop_front();
  }
  return taken;
}

}  // namespace barnabas::storage
