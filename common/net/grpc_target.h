// Resolved addresses as a gRPC target, which keeps DNS out of gRPC's deadlines.

#pragma once

#include <string>
#include <vector>

#include "common/net/socket_address.h"

namespace barnabas {

// A target has one address family. If there is an IPv6 address, the IPv4 ones are mapped into it.
std::string grpc_target(const std::vector<SocketAddress>& addresses);

}  // namespace barnabas
