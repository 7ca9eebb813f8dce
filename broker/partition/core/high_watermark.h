// The high watermark of one partition: the end of the prefix that is committed. Consumers never
// read past it, and acks=all responses wait for it.
//
// On the leader it is computed: a record is committed once every replica that counts has it (on
// disk, unless the partition is in `replicated` mode).
//
//   which replicas count:  the committed ISR, and also the proposed ISR while a change is in
//                          flight. Counting too many is only slow; counting too few loses
//                          acknowledged records.
//
// On a follower it is learned, and only as far as the follower's log is known to agree with the
// leader's: beyond that, equal offsets may be different records.
//
// It never moves backwards within a lineage (S13). Pure arithmetic: no clock, no lock, no I/O.

#pragma once

#include <absl/types/span.h>

#include <optional>

#include "common/ids.h"

namespace barnabas::partition {

// One replica's durable end, or its log end in `replicated` mode. Exclusive.
struct ReplicaProgress {
  BrokerId replica;
  Offset end;
};

// The ISR that the controller has committed, and the one that this leader has proposed.
struct InSyncView {
  absl::Span<const BrokerId> committed;
  std::optional<absl::Span<const BrokerId>> proposed;
};

class HighWatermark {
 public:
  // `start` is a known lower bound of the committed offset.
  explicit HighWatermark(Offset start) : value_(start) {}

  // Leader: recomputes from the known progress of all replicas, its own included. True if the
  // watermark moved. A counted replica that is missing from `progress` blocks any advance.
  bool advance(const InSyncView& in_sync, absl::Span<const ReplicaProgress> progress);

  // Follower: `told` is the leader's high watermark; up to `agreed_end` this log is known to equal
  // the leader's. True if the watermark moved.
  bool learn(Offset told, Offset agreed_end);

  // Lowers the watermark to `to` after a lineage change (S13), which voids earlier commits.
  void cut(Offset to);

  Offset value() const { return value_; }

 private:
  Offset value_;
};

}  // namespace barnabas::partition
