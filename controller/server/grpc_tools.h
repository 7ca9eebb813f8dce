// Serves gRPC health checks, and reflection for the admin service.

#pragma once

#include "common/executor.h"
#include "common/grpc/grpc_link.h"
#include "controller/server/observation.h"

namespace barnabas::controller {

// Call it before listening. `observation` must outlive the loop's last turn.
//   health of "": does this node take part in a quorum that has a leader?
//   health of "barnabas.AdminService": is this the active controller?
void serve_grpc_tools(GrpcTransport& transport, Executor& loop, ControllerObservation& observation);

}  // namespace barnabas::controller
