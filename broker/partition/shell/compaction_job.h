// One pass of log compaction. The job owns a copy of its inputs, so it rewrites segments without
// the partition lock. Functions that take the Replica need the lock.

#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/functional/function_ref.h>

#include <optional>

#include "broker/partition/replica/outcome.h"
#include "broker/partition/replica/producer_tracker.h"
#include "broker/partition/replica/replica.h"
#include "storage/disk/disk.h"
#include "storage/log/compaction.h"

namespace barnabas::partition {

class CompactionJob {
 public:
  // Returns nullopt if no compaction is due. Every replica has compacted to `all_compacted_to`.
  static std::optional<CompactionJob> plan(Replica& replica, ProducerTracker& producers,
                                           Offset all_compacted_to, Outcome& outcome);

  // `replace` must take the lock and call replace_segment().
  absl::StatusOr<storage::CompactionResult> run(
      const PartitionContext& context, storage::Disk& disk, size_t keys_bytes_max,
      absl::FunctionRef<absl::StatusOr<bool>(const storage::ClosedSegment&)> replace,
      absl::FunctionRef<bool()> stopped) const;
  absl::StatusOr<bool> replace_segment(Replica& replica,
                                       const storage::ClosedSegment& segment) const;

  // For the result of run(). failed() returns false if the error is harmless and was ignored.
  void succeeded(Replica& replica, ProducerTracker& producers,
                 const storage::CompactionResult& result) const;
  bool failed(Replica& replica, const absl::Status& status, Outcome& outcome) const;

  // Estimates the bytes that run() reads and writes: each segment once in each direction.
  uint64_t io_bytes() const {
    uint64_t bytes = 0;
    for (const storage::ClosedSegment& segment : plan_.segments) bytes += 2 * segment.size;
    return bytes;
  }

 private:
  CompactionJob() = default;

  storage::CompactionPlan plan_;
  storage::CompactionRules rules_;
  absl::flat_hash_map<int64_t, Offset> producer_ends_;
  storage::AbortedLookup aborted_;
  WallTime now_;
  Offset all_compacted_to_;
  Offset tombstones_go_below_{INT64_MAX};
};

}  // namespace barnabas::partition
