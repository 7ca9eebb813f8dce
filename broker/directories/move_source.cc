#include "broker/directories/move_source.h"

#include "broker/partition/shell/locked_replica.h"

namespace barnabas::directories {

absl::StatusOr<uint64_t> begin_copy_round(partition::Partition& replica, LogCopyReader& reader) {
  const partition::LockedReplica& parts = replica.locked();
  MutexLock lock(parts.mutex);
  if (parts.replica.is_out_of_service()) {
    return absl::FailedPreconditionError("the replica is out of service");
  }
  const storage::Log& log = parts.replica.log();
  if (log.next_gap(log.local_start()).has_value()) {
    return absl::FailedPreconditionError("the replica has damage that awaits repair");
  }
  return reader.begin_round(log);
}

}  // namespace barnabas::directories
