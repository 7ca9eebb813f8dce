// The part of a Log that plans compaction and swaps in compacted segments.

#include <glog/logging.h>

#include <algorithm>
#include <chrono>

#include "common/status.h"
#include "storage/log/log.h"
#include "storage/log/segment/file_names.h"

namespace barnabas::storage {

absl::StatusOr<std::optional<CompactionPlan>> Log::compaction_plan(const CompactionRules& rules,
                                                                   Offset limit, WallTime now) {
  RETURN_IF_ERROR(files_.usable());
  const int64_t now_ms =
      std::chrono::duration_cast<std::chrono::milliseconds>(now.time_since_epoch()).count();
  CompactionPlan plan{.segments = {},
                      .compacted_to = std::max(compacted_to_, segments_[0].base()),
                      .generation = flush_.generation(),
                      .index_interval_bytes = home_.index_interval_bytes};
  if (!snapshots_.offsets().empty()) plan.oldest_snapshot = snapshots_.offsets().front();
  uint64_t bytes = 0;
  uint64_t dirty = 0;
  bool overdue = false;
  for (size_t i = 0; i + 1 < segments_.size(); ++i) {
    Segment& segment = segments_[i];
    const Offset end = segments_[i + 1].base();
    if (end > limit || segment.staged()) break;
    if (end > compacted_to_) {
      if (rules.lag_min_ms > 0) {
        ASSIGN_OR_RETURN(const int64_t newest_ms, segment.newest_record_ms());
        if (newest_ms > now_ms - rules.lag_min_ms) break;
      }
      // The lag is that of the segment's first batch, which has waited longest.
      if (rules.lag_max_ms < INT64_MAX && segment.size() > 0) {
        ASSIGN_OR_RETURN(const Segment::Head first, segment.head());
        int64_t oldest_ms = first.max_timestamp;
        if (first.records == 0) {
          ASSIGN_OR_RETURN(const LargestTimestamp newest, segment.largest_timestamp());
          oldest_ms = newest.timestamp;
        }
        overdue |= oldest_ms > 0 && oldest_ms < now_ms - rules.lag_max_ms;
      }
      dirty += segment.size();
    }
    bytes += segment.size();
    plan.segments.push_back({segment.base(), end, segment.size(), segment.path(kLogSuffix)});
  }
  const bool pays = static_cast<double>(dirty) >= rules.dirty_share * static_cast<double>(bytes);
  if (dirty == 0 || (!pays && !overdue)) return std::nullopt;
  return plan;
}

absl::StatusOr<bool> Log::replace_segment(const CompactionPlan& plan, const ClosedSegment& old) {
  if (!is_valid(plan)) return false;
  RETURN_IF_ERROR(files_.usable());
  const size_t at = segments_.index_of(old.base);
  if (at + 1 >= segments_.size() || segments_[at].base() != old.base) return false;
  const size_t behind = segments_.index_of(old.end);
  CHECK_EQ(segments_[behind].base(), old.end);
  // Open the new file before renaming anything, because the process may be out of descriptors.
  ASSIGN_OR_RETURN(const FilePtr file,
                   home_.disk.open(segments_[at].path(kLogSuffix) + std::string(kTemporarySuffix),
                                   OpenMode::kRead));
  // A crash may keep the new indexes without the new log file, or the reverse. That is safe: an
  // index entry is used only if the batch at its position matches.
  for (const std::string_view suffix : {kLogSuffix, kOffsetIndexSuffix, kTimeIndexSuffix}) {
    const std::string path = segments_[at].path(suffix);
    const absl::Status renamed = home_.disk.rename(path + std::string(kTemporarySuffix), path);
    if (!renamed.ok()) return files_.failed_halfway(renamed);
  }
  if (behind > at + 1) {
    // The merged segment must be durable before the segments that it absorbed are deleted.
    RETURN_IF_ERROR(files_.failed_halfway(files_.sync_directory()));
    for (size_t i = at + 1; i < behind; ++i) {
      RETURN_IF_ERROR(files_.failed_halfway(set_aside(segments_[i])));
    }
    segments_.erase(at + 1, behind);
  }
  segments_.reopen(at, file->size());
  files_.mark_directory_dirty();
  tail_.clear();  // in a small log, the cache may include the replaced segment
  return true;
}

void Log::compacted(const CompactionPlan& plan, Offset to) {
  if (is_valid(plan)) compacted_to_ = std::max(compacted_to_, to);
}

}  // namespace barnabas::storage
