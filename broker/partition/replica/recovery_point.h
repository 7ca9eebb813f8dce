// The recovery point of one replica. Recovery trusts the log below the checkpointed point, so the
// checkpoint must be lowered before the log changes there.
//
// Not thread-safe: the caller holds the partition lock.

#pragma once

#include <algorithm>
#include <optional>

#include "broker/partition/replica/replica.h"

namespace barnabas::partition {

// One partition's entries in the checkpoint files.
struct CheckpointView {
  bool valid = false;
  Offset high_watermark;
  std::optional<Lineage> lineage;  // the high watermark's lineage
  Offset recovery_point;
  Offset local_start;
};

class RecoveryPoint {
 public:
  explicit RecoveryPoint(const Replica& replica) : replica_(replica) {}

  void set(Offset to) { promised_ = to; }
  void raise(Offset to) { promised_ = std::max(promised_, to); }
  // This log start is about to be checkpointed. The log may never move there, if its leader
  // changes.
  void promise_start(Offset start) { promised_start_ = std::max(promised_start_, start); }
  // Returns the values to checkpoint, and raises the point to match. `restart_pending`: see
  // FlushProgress.
  CheckpointView checkpoint(bool restart_pending);

  // Both may wait for the disk. After an error the log must stay as it is.
  absl::Status lower_for_truncation(Offset to);
  absl::Status lower_for_restart(Offset at);

 private:
  storage::Log& log() const { return replica_.log(); }
  Offset begin_of_batch(Offset at) const;

  const Replica& replica_;
  Offset promised_;  // the highest recovery point that was checkpointed
  Offset promised_start_{0};
};

}  // namespace barnabas::partition
