// Decides which of a log's segments are due for compaction (compaction.h), and remembers how far it
// has come. Under the log's lock.

#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/clock.h"
#include "common/ids.h"
#include "storage/log/compaction_plan.h"
#include "storage/log/state/compaction_mark.h"

namespace barnabas::storage {

class Log;

class LogCompaction {
 public:
  LogCompaction(Log& log, LogFiles& files) : log_(log), mark_(files) {}
  // Once the log is recovered. `marks`: as in RecoveredLog.
  absl::Status recover(const std::vector<std::string>& marks);

  // The segments to compact below `limit`; nullopt if compaction is not due under `rules`.
  absl::StatusOr<std::optional<CompactionPlan>> plan(const CompactionRules& rules, Offset limit,
                                                     WallTime now);
  // Swaps in the files that compaction wrote and synced. False: the plan is invalid, or the
  // segment was deleted since. A merge of several segments waits for the disk.
  absl::StatusOr<bool> replace_segment(const CompactionPlan& plan, const ClosedSegment& segment);
  // False: the log was truncated, repaired or closed. Ignore any error that compaction has met
  // since.
  bool is_valid(const CompactionPlan& plan) const;
  // The segments below this offset have been deleted. kNoOffset: the plan is invalid.
  Offset deleted_below(const CompactionPlan& plan) const;
  // Records that the plan has been carried out, durably, up to `to`. The next flush round syncs
  // that.
  absl::Status compacted(const CompactionPlan& plan, Offset to);

  // The offset that compaction has reached; 0 before the first pass.
  Offset compacted_to() const { return compacted_to_; }
  // Call before the records from `offset` on are truncated, or may come back from another replica.
  // Waits for the disk if they were compacted.
  absl::Status redo_from(Offset offset);
  // The topic is not compacted. A pass in progress ends, and the next plan starts over. Until then
  // compacted_to() still tells that the log was compacted (S32). Does not use the disk.
  void suspend();
  // Removes the stored progress after suspend(). Waits for the disk if there was any.
  absl::Status tick() { return is_suspended_ ? mark_.revoke_above(Offset{0}) : absl::OkStatus(); }

 private:
  Log& log_;
  CompactionMark mark_;
  Offset compacted_to_{0};
  Offset planned_end_{0};  // of the last plan
  uint64_t revision_ = 0;
  bool is_suspended_ = false;
};

}  // namespace barnabas::storage
