#include "storage/log/state/side_files.h"

#include <algorithm>

#include "common/status.h"
#include "storage/log/segment/file_checks.h"
#include "storage/log/segment/file_names.h"

namespace barnabas::storage {

void EpochCheckpoint::recovered(EpochCache cache, std::string checksum, bool stale, bool owed) {
  cache_ = std::move(cache);
  checksum_ = std::move(checksum);
  dirty_ = stale || lacks_checksum();
  owed_ = owed;
}

bool EpochCheckpoint::wants_checksums() const { return !checksum_.empty() || checksums_; }

std::string EpochCheckpoint::path(std::string_view name) const {
  return files_.directory() + "/" + std::string(name);
}

void EpochCheckpoint::begin(LeaderEpoch epoch, Offset start) {
  if (epoch <= cache_.last()) return;
  cache_.begin(epoch, start);
  dirty_ = true;
}

void EpochCheckpoint::truncate_start(Offset start) {
  cache_.truncate_start(start);
  dirty_ = true;
}

// On a full disk, the next append writes the checkpoint first. Until then the stale entries are
// harmless, because they all lie at or above the log end.
absl::Status EpochCheckpoint::truncate_end(Offset end) {
  cache_.truncate_end(end);
  dirty_ = true;
  const absl::Status written = write();
  owed_ = absl::IsResourceExhausted(written);
  return owed_ ? absl::OkStatus() : files_.failed_with(written);
}

// An older epoch means that this replica began an epoch as leader and wrote nothing in it. Remove
// that epoch from the checkpoint, or recovery would treat the older epoch's batches as damaged.
void EpochCheckpoint::prepare_append(LeaderEpoch epoch, Offset end) {
  if (epoch >= cache_.last()) return;
  cache_.truncate_end(end);
  owed_ = true;
}

absl::Status EpochCheckpoint::write() {
  const std::string text = cache_.text();
  RETURN_IF_ERROR(files_.replace(path(kEpochCheckpointName), text));
  RETURN_IF_ERROR(write_checksum(text));
  dirty_ = owed_ = false;
  return absl::OkStatus();
}

// A crash may keep only one of the two renames. Recovery then derives the epochs from the batches.
absl::Status EpochCheckpoint::write_checksum(std::string_view checkpoint) {
  if (!wants_checksums()) return absl::OkStatus();
  std::string name = epoch_checksum_name(checkpoint);
  absl::Status written = absl::NotFoundError(path(name));
  if (!checksum_.empty() && name != checksum_) {
    written = files_.disk().rename(path(checksum_), path(name));
  }
  if (absl::IsNotFound(written)) {
    written = files_.disk().open(path(name), OpenMode::kCreate).status();
  }
  if (written.ok()) checksum_ = std::move(name);
  return absl::IsResourceExhausted(written) ? absl::OkStatus() : written;
}

absl::Status EpochCheckpoint::restore(std::vector<std::string>& damaged) {
  const absl::StatusOr<std::string> stored = read_file(files_.disk(), path(kEpochCheckpointName));
  if (!stored.ok() && !absl::IsNotFound(stored.status())) return stored.status();
  const bool current = stored.ok() && *stored == cache_.text();
  if (current && (!wants_checksums() || files_.disk().exists(path(epoch_checksum_name(*stored))))) {
    return absl::OkStatus();
  }
  if (!checksum_.empty() && (!stored.ok() || epoch_checksum_name(*stored) != checksum_) &&
      !dirty_) {
    damaged.push_back(path(kEpochCheckpointName));
  }
  return write();
}

std::string SnapshotFiles::path(Offset at) const {
  return offset_path(files_.directory(), at, kSnapshotSuffix);
}

absl::Status SnapshotFiles::write(Offset at, std::string_view bytes, Offset committed) {
  RETURN_IF_ERROR(files_.usable());
  RETURN_IF_ERROR(files_.replace(path(at), bytes));
  if (!std::binary_search(offsets_.begin(), offsets_.end(), at)) {
    offsets_.insert(std::upper_bound(offsets_.begin(), offsets_.end(), at), at);
  }
  // Keep the newest, a fallback in case a crash tears it, and one that no truncation can remove.
  constexpr size_t kKept = 2, kMost = 16;
  while (offsets_.size() > kKept) {
    const bool has_another = offsets_[1] <= committed;
    if (!has_another && offsets_.size() <= kMost) break;
    const auto goes = offsets_.begin() + (has_another ? 0 : 1);
    RETURN_IF_ERROR(files_.remove(path(*goes)));
    offsets_.erase(goes);
  }
  return absl::OkStatus();
}

absl::StatusOr<std::optional<std::pair<Offset, std::string>>> SnapshotFiles::latest(
    Offset not_after) const {
  const auto behind = std::upper_bound(offsets_.begin(), offsets_.end(), not_after);
  if (behind == offsets_.begin()) return std::nullopt;
  const Offset at = *std::prev(behind);
  ASSIGN_OR_RETURN(std::string bytes, read_file(files_.disk(), path(at)));
  return std::make_pair(at, std::move(bytes));
}

absl::Status SnapshotFiles::drop_above(Offset offset) {
  while (!offsets_.empty() && offsets_.back() > offset) {
    RETURN_IF_ERROR(files_.remove(path(offsets_.back())));
    offsets_.pop_back();
    files_.mark_directory_dirty();
  }
  return absl::OkStatus();
}

absl::Status SnapshotFiles::drop_all() {
  RETURN_IF_ERROR(files_.usable());
  if (offsets_.empty()) return absl::OkStatus();
  RETURN_IF_ERROR(files_.failed_with(drop_above(kNoOffset)));
  return files_.failed_with(files_.sync_directory());
}

absl::StatusOr<std::vector<std::string>> SnapshotFiles::drop_damaged() {
  std::vector<std::string> damaged;
  for (auto at = offsets_.begin(); at != offsets_.end();) {
    const absl::StatusOr<std::string> bytes = read_file(files_.disk(), path(*at));
    if (!bytes.ok() && !absl::IsNotFound(bytes.status())) return bytes.status();
    if (bytes.ok() && is_sound_snapshot(*bytes)) {
      ++at;
      continue;
    }
    if (bytes.ok()) RETURN_IF_ERROR(files_.disk().unlink(path(*at)));
    damaged.push_back(path(*at));
    at = offsets_.erase(at);
  }
  return damaged;
}

absl::Status TxnIndexFiles::write(Offset base, std::string_view bytes) {
  RETURN_IF_ERROR(files_.usable());
  if (bytes.empty()) return remove(base);
  RETURN_IF_ERROR(files_.replace(offset_path(files_.directory(), base, kTxnIndexSuffix), bytes));
  bases_.insert(base);
  return absl::OkStatus();
}

absl::StatusOr<std::string> TxnIndexFiles::read(Offset base, ColdBytes* cold) const {
  return read_file(files_.disk(), offset_path(files_.directory(), base, kTxnIndexSuffix), cold);
}

absl::Status TxnIndexFiles::remove(Offset base) {
  if (!bases_.contains(base)) return absl::OkStatus();
  RETURN_IF_ERROR(files_.remove(offset_path(files_.directory(), base, kTxnIndexSuffix)));
  bases_.erase(base);
  files_.mark_directory_dirty();
  return absl::OkStatus();
}

}  // namespace barnabas::storage
