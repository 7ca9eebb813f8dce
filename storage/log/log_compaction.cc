#include "storage/log/log_compaction.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "common/status.h"
#include "storage/log/log.h"
#include "storage/log/segment/file_names.h"

namespace barnabas::storage {

absl::Status LogCompaction::recover(const std::vector<std::string>& marks) {
  if (marks.empty()) return absl::OkStatus();
  // Whatever follows a cut or fills a gap has not been compacted here.
  Offset limit = log_.recovery().cut_at == kNoOffset ? log_.end()
                                                     : std::min(log_.end(), log_.recovery().cut_at);
  if (const std::optional<Gap> gap = log_.next_gap(Offset{0}))
    limit = std::min(limit, gap->begin.offset);
  ASSIGN_OR_RETURN(compacted_to_, mark_.recover(marks, limit));
  return absl::OkStatus();
}

absl::StatusOr<std::optional<CompactionPlan>> LogCompaction::plan(const CompactionRules& rules,
                                                                  Offset limit, WallTime now) {
  RETURN_IF_ERROR(log_.files_.usable());
  if (std::exchange(is_suspended_, false)) RETURN_IF_ERROR(redo_from(Offset{0}));
  const int64_t now_ms =
      std::chrono::duration_cast<std::chrono::milliseconds>(now.time_since_epoch()).count();
  CompactionPlan plan{.segments = {},
                      .compacted_to = std::max(compacted_to_, log_.segments_[0].base()),
                      .generation = log_.flush_.generation(),
                      .revision = revision_,
                      .index_interval_bytes = log_.home_.index_interval_bytes};
  if (!log_.snapshots_.offsets().empty()) plan.oldest_snapshot = log_.snapshots_.offsets().front();
  uint64_t bytes = 0;
  uint64_t dirty = 0;
  bool overdue = false;
  for (size_t i = 0; i + 1 < log_.segments_.size(); ++i) {
    Segment& segment = log_.segments_[i];
    const Offset end = log_.segments_[i + 1].base();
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
  planned_end_ = plan.segments.back().end;
  return plan;
}

absl::StatusOr<bool> LogCompaction::replace_segment(const CompactionPlan& plan,
                                                    const ClosedSegment& segment) {
  if (!is_valid(plan)) return false;
  return log_.replace_segment(segment, kCleanedSuffix);
}

bool LogCompaction::is_valid(const CompactionPlan& plan) const {
  return plan.generation == log_.generation() && plan.revision == revision_ &&
         !log_.files_.closed();
}

Offset LogCompaction::deleted_below(const CompactionPlan& plan) const {
  return is_valid(plan) ? log_.segments_[0].base() : kNoOffset;
}

absl::Status LogCompaction::compacted(const CompactionPlan& plan, Offset to) {
  if (!is_valid(plan)) return absl::OkStatus();
  compacted_to_ = std::max(compacted_to_, to);
  RETURN_IF_ERROR(log_.files_.usable());
  // A pass does not sync the segments that it leaves unchanged.
  return mark_.store(std::min(compacted_to_, log_.file_synced_end()));
}

absl::Status LogCompaction::redo_from(Offset offset) {
  compacted_to_ = std::min(compacted_to_, offset);
  // A lost gap is reported again and again, which must not end the passes before it.
  if (offset < planned_end_) ++revision_;
  return mark_.revoke_above(offset);
}

void LogCompaction::suspend() {
  is_suspended_ = true;
  ++revision_;
}

}  // namespace barnabas::storage
