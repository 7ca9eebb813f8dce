// Lets a test change a replica's log behind its back.

#pragma once

#include <glog/logging.h>

#include "broker/partition/shell/locked_replica.h"

namespace barnabas::partition {

// The replica then looks at its log again, as after a repair.
inline void change_log(Partition& replica, absl::FunctionRef<absl::Status(storage::Log&)> change) {
  LockedReplica& parts = replica.locked();
  ReplicaStep step(parts);
  const absl::Status status = change(parts.replica.log());
  CHECK(status.ok()) << status;
  parts.read_repaired(step.outcome);
  step.outcome.dirty = true;
  parts.after_step(step.outcome);
}

// Drops the records from `end` on, as a follower does after an unclean election.
inline void truncate_log(Partition& replica, Offset end) {
  {
    LockedReplica& parts = replica.locked();
    MutexLock lock(parts.mutex);
    parts.replica.core().truncated(end);
  }
  change_log(replica, [&](storage::Log& log) { return log.truncate(end); });
}

}  // namespace barnabas::partition
