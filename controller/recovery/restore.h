// The offline step of a disaster recovery: makes one controller directory the only voter of its
// cluster, with metadata from that directory or from a backup. resume.h has the second step.

#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <string>

#include "common/random.h"
#include "controller/recovery/backup.h"
#include "storage/disk/disk.h"

namespace barnabas::controller {

// Clients ignore metadata whose leader epoch is below one that they have seen, and they may have
// seen epochs in which no record was written.
inline constexpr int32_t kRecoveryEpochGap = 100'000;

// Named limit of `above`. It leaves the Raft index room for any number of later recoveries.
inline constexpr int64_t kMaxLostIndex = int64_t{1} << 62;

// The metadata that a recovered quorum starts with. All brokers are fenced and no partition has a
// leader. The Raft index and the next producer id exceed any that the lost quorum can have used:
// they are at least `now` in microseconds, which also holds if one backup is restored twice. In
// case a clock was wrong, they also exceed `above` and the indexes that have proved a rollback.
Backup prepare_recovery(const Backup& source, WallTime now, int64_t above = 0);

struct Survivor {
  Backup metadata;       // `time` is `now`
  bool complete = true;  // false: damage hides the newest entries
};
// Reads a stopped controller's directory and changes nothing in it.
absl::StatusOr<Survivor> read_survivor(storage::Disk& disk, const std::string& directory,
                                       WallTime now);

// Fails if `directory` belongs to a broker or to another node.
absl::Status check_target(storage::Disk& disk, const std::string& directory, ControllerId node);

// Moves the controller's files to a subdirectory, whose path it returns, and writes new ones under
// a new directory id. The subdirectory first gets `source` as metadata.backup, from which an
// interrupted run can be repeated. The caller holds the directory's lock.
absl::StatusOr<std::string> install_recovery(storage::Disk& disk, const std::string& directory,
                                             ControllerId node, const Backup& source, WallTime now,
                                             Random& random, int64_t above = 0);

}  // namespace barnabas::controller
