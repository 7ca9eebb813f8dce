// Authorizes and checks a client's requests to a mirror's source, and hands them to the relay.
//
// They need Alter on the cluster, which also allows creating a mirror with the same credentials. A
// Fetch also needs Read on each topic's copy.

#pragma once

#include <string_view>

#include "broker/api/request.h"
#include "broker/api/services.h"

namespace barnabas::api {

// `request` is the DescribeCluster request that carried `bytes`.
void relay_to_source(Services& services, const Request& request, std::string_view bytes,
                     Responder responder);

}  // namespace barnabas::api
