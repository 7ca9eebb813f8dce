// Reads the state that a stopped node's snapshots and log still describe, for disaster recovery.
// It changes no file and tolerates damage.

#pragma once

#include <absl/status/statusor.h>

#include <string>
#include <vector>

#include "raft/core/message.h"
#include "storage/disk/disk.h"

namespace barnabas::raft {

struct Salvage {
  EntryId base;                // index 0: there is no snapshot
  std::string snapshot;        // the newest intact one
  std::vector<Entry> entries;  // contiguous from `base`; the last ones may be uncommitted
  bool complete = true;        // false: the log has unreadable bytes or a gap
};

// `directory` is the node's data directory.
absl::StatusOr<Salvage> salvage(storage::Disk& disk, const std::string& directory);

}  // namespace barnabas::raft
