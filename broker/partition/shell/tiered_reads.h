// Completes the answers of replica_reads.h with the records that are only in the object store.
// Nothing here waits for the store, or needs the partition lock.

#pragma once

#include <optional>

#include "broker/partition/replica/replica.h"

namespace barnabas::partition {

class TieredReads {
 public:
  // Under the partition lock. nullopt: the local log has all records.
  static std::optional<TieredReads> of(const Replica& replica);
  TieredReads(const PartitionContext& context, metadata::Tier tier)
      : context_(&context), tier_(std::move(tier)) {}

  // `answer` has FetchAnswer::tier set.
  void fetch(const FetchArgs& args, FetchAnswer& answer) const;
  // True if a fetch from `offset` would return records or an error now.
  bool is_ready(Offset offset) const;
  // As Partition::read_log(). kUnavailable: not yet.
  absl::StatusOr<Buffer> read(Offset from, size_t max_bytes, Offset below) const;

  // The rest need an object from of().
  bool holds(Offset offset) const { return tier_->start <= offset && offset < local_start_; }
  // `answer` is that of the local log, without an error.
  void list_offsets(const ListOffsetsArgs& args, ListOffsetsAnswer& answer) const;
  // For an epoch before the first one of the local log.
  EpochEndAnswer epoch_end(LeaderEpoch asked) const;
  // The first timestamp in the object that holds `offset`.
  std::optional<int64_t> timestamp_near(Offset offset) const;

 private:
  const PartitionContext* context_;
  metadata::Tier tier_;
  Offset local_start_;
  bool leading_ = true;
};

}  // namespace barnabas::partition
