// Decides which of a log's segments are due for compaction (compaction.h), and remembers how far it
// has come. Under the log's lock.

#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <optional>

#include "common/clock.h"
#include "common/ids.h"
#include "storage/log/compaction_plan.h"

namespace barnabas::storage {

class Log;

class LogCompaction {
 public:
  explicit LogCompaction(Log& log) : log_(log) {}

  // The segments to compact below `limit`; nullopt if compaction is not due under `rules`.
  absl::StatusOr<std::optional<CompactionPlan>> plan(const CompactionRules& rules, Offset limit,
                                                     WallTime now);
  // Swaps in the files that compaction wrote and synced. False: the log was truncated or the
  // segment deleted since, so the plan is invalid. A merge of several segments waits for the disk.
  absl::StatusOr<bool> replace_segment(const CompactionPlan& plan, const ClosedSegment& segment);
  // False: the log was truncated, repaired or closed. Ignore any error that compaction has met
  // since.
  bool is_valid(const CompactionPlan& plan) const;
  // Records that the plan has been carried out, durably, up to `to`.
  void compacted(const CompactionPlan& plan, Offset to);

  // The offset that compaction has reached since this process started; 0 before the first pass.
  Offset compacted_to() const { return compacted_to_; }
  // The records from `offset` on were truncated, or may come back from another replica.
  void redo_from(Offset offset);
  // The topic is not compacted. A pass in progress ends.
  void suspend() { ++revision_; }

 private:
  Log& log_;
  Offset compacted_to_{0};  // not persisted: one extra pass after a restart is cheap
  Offset planned_end_{0};   // of the last plan
  uint64_t revision_ = 0;
};

}  // namespace barnabas::storage
