// Decides whether one node can stop now without interrupting acks=all producers or the quorum.

#pragma once

#include <absl/functional/function_ref.h>

#include "metadata/image.h"
#include "proto/admin.pb.h"
#include "raft/node/node.h"

namespace barnabas::controller {

// Both add their findings to `answer`; a reason means no. Where the node could never stop without
// an interruption, they ask only that all its peers are ready, and add a warning.

// `is_responsive`: the broker sends heartbeats. One that died a moment ago is still in the ISRs.
void check_broker_restart(const metadata::Image& image, BrokerId broker,
                          absl::FunctionRef<bool(BrokerId)> is_responsive,
                          proto::MayRestartAnswer& answer);
// `quorum` is the leader's status.
void check_controller_restart(const raft::Status& quorum, ControllerId controller,
                              proto::MayRestartAnswer& answer);

}  // namespace barnabas::controller
