// Writes the Raft files of a quorum that has one voter and starts from a given state.

#pragma once

#include <absl/status/status.h>

#include <string>
#include <string_view>

#include "raft/core/message.h"
#include "storage/disk/disk.h"

namespace barnabas::raft {

// `directory` has no vote file, log or snapshots. The vote file comes last, so a node that knows
// its cluster id refuses to start on an unfinished directory. Durable when it returns.
absl::Status reseed(storage::Disk& disk, const std::string& directory, const VoterId& voter,
                    const std::string& cluster_id, const EntryId& last, std::string_view state);

}  // namespace barnabas::raft
