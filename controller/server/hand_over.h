// The last thing that a controller does when it is stopped: the quorum gets another leader first. A
// leader that goes without a word costs the others an election; one that names its successor costs
// them a round trip.

#pragma once

#include "common/executor.h"
#include "raft/node/node.h"

namespace barnabas::controller {

// Calls `ready_to_end` once, from a task of its own on `loop`, which is the node's and the
// caller's: at once where the node does not lead, else when another one leads or the transfer has
// failed, and after 300 ms at the latest. Whoever does not take over by then lets the election be.
void hand_over(raft::Node& node, Executor& loop, Task ready_to_end);

}  // namespace barnabas::controller
