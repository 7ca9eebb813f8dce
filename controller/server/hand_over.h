// Transfers Raft leadership before a controller stops. A transfer costs the quorum one round trip,
// whereas a leader that just exits costs it an election.

#pragma once

#include "common/executor.h"
#include "raft/node/node.h"

namespace barnabas::controller {

// Posts `ready_to_end` to `loop` exactly once: immediately if the node is not the leader, otherwise
// when the transfer succeeds or fails, or after 300 ms. An unfinished transfer leaves the quorum to
// a normal election. `loop` must be the node's loop, and the caller must run on it.
void hand_over(raft::Node& node, Executor& loop, Task ready_to_end);

}  // namespace barnabas::controller
