// Relays an operation of the gRPC admin API to the active controller, as the connection's
// principal (kafka/extensions/admin_relay.h).

#pragma once

#include <string_view>

#include "broker/api/request.h"
#include "broker/api/services.h"

namespace barnabas::api {

// `request` is the DescribeCluster request that carried `bytes`.
void relay_admin_request(Services& services, const Request& request, std::string_view bytes,
                         Responder responder);

}  // namespace barnabas::api
