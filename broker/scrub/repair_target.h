// A replica, as scrubbing and repair use it. Thread-safe. The callbacks run under the partition's
// lock, and not at all if the replica is out of service.

#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/status.h>

#include <cstdint>

#include "broker/partition/replica/partition.h"
#include "storage/log/log_damage.h"

namespace barnabas::scrub {

class RepairTarget {
 public:
  using Change = absl::FunctionRef<absl::Status(storage::LogDamage&)>;

  explicit RepairTarget(partition::Partition& replica) : parts_(replica.locked()) {}

  // For calls that change no file.
  void inspect(absl::FunctionRef<void(storage::LogDamage&)> use) const;
  // Flushes the log afterwards. An error other than a full disk takes the replica offline.
  void change(Change use) const;
  // As change(), for a `use` that installs batches of another replica. `transactional`: some of
  // them belong to transactions.
  void patch(bool transactional, Change use) const;
  // As RemoteLog::read_copy().
  absl::StatusOr<Buffer> read_remote_copy(Offset from) const;
  // As ProducerTracker::restore_files().
  uint64_t restore_derived_files(Offset segment, bool whole_log) const;

 private:
  partition::LockedReplica& parts_;
};

}  // namespace barnabas::scrub
