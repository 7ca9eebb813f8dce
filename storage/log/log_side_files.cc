// The part of a SegmentedLog that keeps its indexes, epoch checkpoint and snapshots sound.

#include <absl/strings/str_cat.h>

#include <utility>

#include "common/status.h"
#include "storage/log/segment/file_checks.h"
#include "storage/log/segment/file_names.h"
#include "storage/log/segmented_log.h"

namespace barnabas::storage {

bool SegmentedLog::wants_checksums() const {
  return !epoch_checksum_.empty() || (options_.checksums != nullptr && *options_.checksums);
}

// A crash may keep only one of the two renames. Recovery then derives the epochs from the batches.
absl::Status SegmentedLog::write_epoch_checksum(std::string_view checkpoint) {
  std::string name = epoch_checksum_name(checkpoint);
  if (!wants_checksums()) return absl::OkStatus();
  const std::string path = absl::StrCat(directory(), "/", name);
  absl::Status written = absl::NotFoundError(path);
  if (!epoch_checksum_.empty() && name != epoch_checksum_) {
    written = disk_.rename(absl::StrCat(directory(), "/", epoch_checksum_), path);
  }
  if (absl::IsNotFound(written)) written = disk_.open(path, OpenMode::kCreate).status();
  if (written.ok()) epoch_checksum_ = std::move(name);
  return absl::IsResourceExhausted(written) ? absl::OkStatus() : written;
}

absl::StatusOr<std::vector<std::string>> SegmentedLog::restore_side_files() {
  RETURN_IF_ERROR(usable());
  std::vector<std::string> damaged;
  for (auto at = snapshots_.begin(); at != snapshots_.end();) {
    std::string path = offset_path(directory(), *at, kSnapshotSuffix);
    const absl::StatusOr<std::string> bytes = read_file(disk_, path);
    if (!bytes.ok() && !absl::IsNotFound(bytes.status())) return bytes.status();
    if (bytes.ok() && is_sound_snapshot(*bytes)) {
      ++at;
      continue;
    }
    if (bytes.ok()) RETURN_IF_ERROR(disk_.unlink(path));
    damaged.push_back(std::move(path));
    at = snapshots_.erase(at);
  }
  // Without records, an epoch in the file would protect nothing.
  if (start_ == end_) return damaged;
  std::string path = absl::StrCat(directory(), "/", kEpochCheckpointName.data());
  const absl::StatusOr<std::string> stored = read_file(disk_, path);
  if (!stored.ok() && !absl::IsNotFound(stored.status())) return stored.status();
  const bool current = stored.ok() && *stored == epochs_.text();
  if (current && (!wants_checksums() ||
                  disk_.exists(absl::StrCat(directory(), "/", epoch_checksum_name(*stored))))) {
    return damaged;
  }
  if (!epoch_checksum_.empty() &&
      (!stored.ok() || epoch_checksum_name(*stored) != epoch_checksum_) && !epochs_dirty_) {
    damaged.push_back(std::move(path));
  }
  RETURN_IF_ERROR(write_epochs());
  return damaged;
}

absl::Status SegmentedLog::replace_index(const SegmentSnapshot& snapshot,
                                         const SegmentIndex& index) {
  if (!snapshot.closed || !is_current(snapshot)) return absl::OkStatus();
  ASSIGN_OR_RETURN(const std::vector<FilePtr> files,
                   segments_[segment_index(snapshot.base)]->replace_index(index));
  for (const FilePtr& file : files) mark_dirty(file);
  directory_dirty_ = true;
  return absl::OkStatus();
}

}  // namespace barnabas::storage
