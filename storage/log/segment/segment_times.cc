// A segment's timestamps. The time index has no checksum, so an entry counts only once its batch
// confirms it. The file may also have lost its tail, so its last entry gives the largest timestamp
// only if no later batch has a larger one. Usually that entry names one of the last batches.

#include <algorithm>

#include "common/probe.h"
#include "common/status.h"
#include "storage/log/segment/file_names.h"
#include "storage/log/segment/segment.h"

namespace barnabas::storage {

absl::StatusOr<bool> Segment::confirms(LargestTimestamp claimed, uint64_t from, uint64_t to) const {
  INJECTED_BUG("storage: a time index is believed unverified", return true);
  bool found = claimed.timestamp < 0;
  BatchScanner batches = scan(from, std::clamp<size_t>(to - from, kBlockBytes, 64 * kBlockBytes));
  std::optional<Offset> expected;
  while (!found || batches.next_position() < to) {
    if (const Gap* gap = gap_at_byte(batches.next_position())) {
      found |= gap->begin.offset <= claimed.offset && claimed.offset < gap->end.offset;
      batches.skip_to(gap->end.position);
      expected = gap->end.offset;
      if (gap->end.position > gap->begin.position) continue;
    }
    ASSIGN_OR_RETURN(const std::optional<kafka::BatchView> batch, next_sound(batches, expected));
    if (!batch.has_value()) break;
    if (batch->max_timestamp() > claimed.timestamp) return false;
    found |= batch->last_offset() == claimed.offset && batch->max_timestamp() == claimed.timestamp;
    if (!found && batch->last_offset() >= claimed.offset) return false;
  }
  return found;
}

absl::Status Segment::check_largest(LargestTimestamp claimed, uint64_t most_bytes) {
  ASSIGN_OR_RETURN(const uint64_t from, indexed_position(claimed.offset));
  const uint64_t to = from + std::min(size_ - from, most_bytes);
  ASSIGN_OR_RETURN(const bool confirmed, confirms(claimed, from, to));
  if (!confirmed) return rebuild_index().status();
  if (!active()) largest_ = claimed;
  largest_is_certain_ = to == size_;
  return absl::OkStatus();
}

absl::StatusOr<LargestTimestamp> Segment::largest_timestamp() {
  if (index_.has_value()) return index_->largest();
  if (!largest_.has_value()) {
    absl::StatusOr<FilePtr> index = index_file(time_index_slot_, kTimeIndexSuffix);
    absl::StatusOr<std::optional<TimeEntry>> last =
        index.ok() ? last_of_time_index(**index) : index.status();
    if (absl::IsUnavailable(last.status())) return last.status();  // not in the page cache
    if (last.ok() && last->has_value()) {
      RETURN_IF_ERROR(check_largest(claim_of(**last), kQuickCheckBytes));
    } else {
      RETURN_IF_ERROR(rebuild_index().status());
    }
  }
  return *largest_;
}

absl::StatusOr<int64_t> Segment::newest_record_ms() {
  if (size() == 0) return -1;
  ASSIGN_OR_RETURN(const LargestTimestamp newest, largest_timestamp());
  if (newest.timestamp >= 0) return newest.timestamp;
  ASSIGN_OR_RETURN(const Head first, head());
  if (first.records == 0 && first.is_only_batch) return -1;
  ASSIGN_OR_RETURN(const WallTime written, home_.disk.modified(path(kLogSuffix)));
  return written.time_since_epoch().count();
}

absl::Status Segment::verify_largest_timestamp() {
  ASSIGN_OR_RETURN(const LargestTimestamp claimed, largest_timestamp());
  return largest_is_certain_ ? absl::OkStatus() : check_largest(claimed, UINT64_MAX);
}

absl::StatusOr<std::optional<TimeEntry>> Segment::floor_time(TimeColumn column, int64_t most) {
  absl::StatusOr<std::optional<TimeEntry>> entry;
  if (index_.has_value()) {
    entry = index_->floor_time(column, most);
    if (!index_from_files_) return entry;
  } else {
    const absl::StatusOr<FilePtr> index = index_file(time_index_slot_, kTimeIndexSuffix);
    entry = index.ok() ? floor_in_time_index(**index, column, most) : index.status();
  }
  if (entry.ok() && entry->has_value()) {
    const LargestTimestamp claimed = claim_of(**entry);
    ASSIGN_OR_RETURN(const uint64_t from, indexed_position(claimed.offset));
    ASSIGN_OR_RETURN(const bool confirmed, confirms(claimed, from, from));
    if (confirmed && claimed.timestamp >= 0) return entry;
  } else if (!absl::IsNotFound(entry.status()) && !absl::IsDataLoss(entry.status())) {
    return entry;
  }
  ASSIGN_OR_RETURN(const SegmentIndex rebuilt, rebuild_index());
  return rebuilt.floor_time(column, most);
}

}  // namespace barnabas::storage
