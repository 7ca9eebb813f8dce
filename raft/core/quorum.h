// The arithmetic of majorities.

#pragma once

#include <absl/functional/function_ref.h>

#include "common/ids.h"
#include "raft/core/configuration.h"

namespace barnabas::raft {

// The highest index that a majority has reached. Calls `reached` once per voter. Commitment relies
// on this: an entry that is durable on one majority is present in every later majority.
LogIndex reached_by_majority(const Configuration& configuration,
                             absl::FunctionRef<LogIndex(const VoterId&)> reached);

}  // namespace barnabas::raft
