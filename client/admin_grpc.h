// The way to one controller over gRPC. Apart, because gRPC's headers cost seconds to compile.

#pragma once

#include "client/admin_client.h"
#include "client/connection/connection_settings.h"

namespace barnabas::client {

// A client of the controllers in `settings`. Connects at the first call.
AdminClient connect_controllers(const ConnectionSettings& settings, Milliseconds timeout);

// The steady clock and real sleeps.
Patience real_patience();

}  // namespace barnabas::client
