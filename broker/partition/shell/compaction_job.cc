#include "broker/partition/shell/compaction_job.h"

#include <absl/strings/match.h>
#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "common/probe.h"

namespace barnabas::partition {

std::unique_ptr<CompactionJob> CompactionJob::plan(Replica& replica, ProducerTracker& producers,
                                                   Offset all_compacted_to, storage::Disk& disk,
                                                   size_t keys_bytes_max, Outcome& outcome) {
  if (replica.is_out_of_service() || !replica.settings().compacted) return nullptr;
  storage::CompactionJob job{.disk = disk,
                             .plan = {},
                             .rules = {},
                             .now = replica.expiry_time(),
                             .keys_bytes_max = keys_bytes_max};
  job.rules = {.dirty_share = replica.settings().min_cleanable_dirty_ratio,
               .lag_min_ms = replica.settings().min_compaction_lag_ms,
               .lag_max_ms = replica.settings().max_compaction_lag_ms,
               .tombstone_keep_ms = replica.settings().delete_retention_ms};
  const metadata::TopicSettings& settings = replica.settings();
  job.rules.merged_bytes_max = static_cast<uint64_t>(settings.segment_bytes);
  job.rules.merge_only_emptied =
      settings.deletes && (settings.retention_ms >= 0 || settings.retention_bytes >= 0);
  // A record must not replace older values while it may still be truncated (uncommitted) or aborted
  // (in an open transaction).
  Offset limit = producers.last_stable(replica.committed_end());
  INJECTED_BUG("transactions: compaction passes the last stable offset",
               limit = replica.committed_end());
  // A damaged record may be the one that a later tombstone has to remove.
  if (const auto gap = replica.log().next_gap(Offset{0}))
    limit = std::min(limit, gap->begin.offset);
  absl::StatusOr<std::optional<storage::CompactionPlan>> plan =
      replica.log().compaction().plan(job.rules, limit, job.now);
  if (!plan.ok()) replica.read_failed(plan.status(), "planning compaction", outcome);
  if (!plan.ok() || !plan->has_value()) return nullptr;
  job.plan = **std::move(plan);
  absl::StatusOr<storage::AbortedLookup> aborted =
      producers.aborted(job.plan.segments.front().base, job.plan.segments.back().end);
  if (!aborted.ok()) {
    replica.read_failed(aborted.status(), "planning compaction", outcome);
    return nullptr;
  }
  job.aborted = *std::move(aborted);
  for (storage::ClosedSegment& segment : job.plan.segments) {
    segment.has_aborts = producers.has_aborts_in(segment.base);
  }
  job.all_compacted_to = all_compacted_to;
  // A replica that misses a tombstone would keep the deleted value.
  job.remove_tombstones_below = all_compacted_to;
  INJECTED_BUG("partition: compaction removes a tombstone that a replica needs",
               job.remove_tombstones_below = Offset{INT64_MAX});
  // Tombstones and markers expire by time (S64). New ones still get their delete horizon.
  if (job.now == kBeforeAnyExpiry) {
    job.now = replica.clock().wall();
    job.all_compacted_to = job.remove_tombstones_below = Offset{0};
  }
  job.producer_ends = producers.state().ends();
  return std::make_unique<CompactionJob>(std::move(job));
}

bool CompactionJob::is_valid(Replica& replica) const {
  return !replica.is_out_of_service() && replica.log().compaction().is_valid(compactor_.plan());
}

absl::StatusOr<bool> CompactionJob::replace_segment(Replica& replica,
                                                    const storage::ClosedSegment& segment) const {
  if (replica.is_out_of_service()) return false;
  return replica.log().compaction().replace_segment(compactor_.plan(), segment);
}

Offset CompactionJob::deleted_below(Replica& replica) const {
  if (replica.is_out_of_service()) return kNoOffset;
  return replica.log().compaction().deleted_below(compactor_.plan());
}

void CompactionJob::succeeded(Replica& replica, ProducerTracker& producers,
                              const storage::CompactionResult& result, Outcome& outcome) const {
  if (!replica.require(result.compacted_to != kNoOffset, "a compaction has no end")) return;
  if (!is_valid(replica)) return;
  const absl::Status stored =
      replica.log().compaction().compacted(compactor_.plan(), result.compacted_to);
  if (!stored.ok()) return replica.log_failed(stored, "storing compaction's progress", outcome);
  producers.aborts_compacted(result.without_aborts);
  outcome.dirty = true;
}

bool CompactionJob::failed(Replica& replica, const absl::Status& status, Outcome& outcome) const {
  // Truncation and topic deletion may remove or shorten files during the job.
  if (!is_valid(replica)) return false;
  if (absl::IsNotFound(status)) {
    LOG(WARNING) << "a compaction pass ended early, and will start again: " << status.message();
    return false;
  }
  for (const storage::ClosedSegment& segment : compactor_.plan().segments) {
    if (absl::IsDataLoss(status) && absl::StrContains(status.message(), segment.path)) {
      replica.log().damage().suspect(segment.base);
    }
  }
  replica.read_failed(status, "compaction", outcome);
  return true;
}

}  // namespace barnabas::partition
