// The output of a shard. The shell carries effects out in order, appends before responses.

#pragma once

#include <string>
#include <vector>

#include "broker/coordinator/effects.h"
#include "broker/group/state/commands.h"

namespace barnabas::group {

using coordinator::Append;
using coordinator::LogRecord;
using Answer = coordinator::Answer<Result>;

// A rebalance has begun; for the log and the counters.
struct RebalanceBegun {
  std::string group;
  RebalanceReason reason;
  size_t members = 0;
};

struct Effects : coordinator::Effects<Result> {
  std::vector<RebalanceBegun> rebalances;
  std::vector<std::string> log_lines;  // not escaped yet
};

}  // namespace barnabas::group
