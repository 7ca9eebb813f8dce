// One pass of log compaction. The job owns a copy of its inputs, so it rewrites segments without
// the partition lock. Functions that take the Replica need the lock.

#pragma once

#include <memory>
#include <utility>

#include "broker/partition/replica/outcome.h"
#include "broker/partition/replica/producer_tracker.h"
#include "broker/partition/replica/replica.h"
#include "storage/disk/disk.h"
#include "storage/log/compaction.h"

namespace barnabas::partition {

class CompactionJob {
 public:
  // Returns nullptr if no compaction is due. Every replica has compacted to `all_compacted_to`.
  static std::unique_ptr<CompactionJob> plan(Replica& replica, ProducerTracker& producers,
                                             Offset all_compacted_to, storage::Disk& disk,
                                             size_t keys_bytes_max, Outcome& outcome);
  explicit CompactionJob(storage::CompactionJob job) : compactor_(std::move(job)) {}

  // Its callbacks must take the lock, and call replace_segment() and deleted_below().
  storage::Compactor& compactor() { return compactor_; }
  // False: the pass must be cancelled.
  bool is_valid(Replica& replica) const;
  absl::StatusOr<bool> replace_segment(Replica& replica,
                                       const storage::ClosedSegment& segment) const;
  Offset deleted_below(Replica& replica) const;

  // For the result of the last step. failed() returns false if the error is harmless and was
  // ignored.
  void succeeded(Replica& replica, ProducerTracker& producers,
                 const storage::CompactionResult& result, Outcome& outcome) const;
  bool failed(Replica& replica, const absl::Status& status, Outcome& outcome) const;

 private:
  storage::Compactor compactor_;
};

}  // namespace barnabas::partition
