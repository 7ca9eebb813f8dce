// The facts about the machine that advertised.listeners=auto needs: its addresses, and whether it
// is a container. The daemon gathers them once at startup. They are empty in simulations.

#pragma once

#include <string>
#include <vector>

#include "common/transport.h"

namespace barnabas::broker {

struct InterfaceAddress {
  std::string host;  // a numeric IPv4 or IPv6 address; never loopback
  int prefix = 0;    // network prefix length in bits
  friend bool operator==(const InterfaceAddress&, const InterfaceAddress&) = default;
};

struct HostFacts {
  std::string name;  // from gethostname()
  std::vector<InterfaceAddress> interfaces;
  // In a container: the default gateway, which is the source address of connections from the
  // container's host. Empty otherwise.
  std::string container_gateway;
  friend bool operator==(const HostFacts&, const HostFacts&) = default;
};

// Queries the kernel. Facts that are not available stay empty.
HostFacts read_host_facts();

// The local address of the route to the controllers. It is the first address that a listener bound
// to all addresses registers. The route lookup sends no packets, but host names may be resolved.
// Empty if no controller can be resolved or has a route yet.
std::string reachable_host(const std::vector<Endpoint>& controllers);

}  // namespace barnabas::broker
