// advertised.map: the advertised address for each client network, for cases that
// advertised.listeners=auto cannot handle (a load balancer, or remapped ports):
//
//   advertised.map=172.16.0.0/12 -> auto, 10.1.2.3 -> 10.1.2.4:9092, * ->
//   k{node}.example.com:{9092+node}
//   advertised.map=172.16.0.0/12 -> {hostname}:9092, * -> kafka.example.com:{9092+node}
//
// The first network that contains the client's address wins, and `*` matches every client. Without
// a match, `auto` applies. {node} and {hostname} expand to the id and host name of the advertised
// broker, so one line works for all brokers.

#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/ids.h"
#include "common/transport.h"

namespace barnabas::broker {

struct AdvertisedRule {
  std::string network;  // a numeric IP address; empty: all networks
  int prefix = 0;       // prefix length in bits
  bool is_auto = false;
  std::string host;   // may hold {node} and {hostname}
  uint16_t port = 0;  // the broker id is added if add_node is set
  bool add_node = false;
  friend bool operator==(const AdvertisedRule&, const AdvertisedRule&) = default;
};

// An error quotes the invalid entry and gives an example.
absl::StatusOr<std::vector<AdvertisedRule>> parse_advertised_map(std::string_view text);

// Expands a rule that is not `auto` into the advertised address of broker `node`, which runs on
// `host_name`. A port above 65535 becomes 0.
Endpoint expand_advertised_rule(const AdvertisedRule& rule, BrokerId node,
                                std::string_view host_name);

}  // namespace barnabas::broker
