// Chooses the broker address to advertise to a client. It belongs to the listener that the request
// arrived on, and with advertised.listeners=auto to the network from which the client connected.
// The first matching rule wins:
//
//   advertised.listeners was set at run time           that value (metadata/rules/advertised.h)
//   advertised.listeners is in the file                that value
//   advertised.map names the client's network          that value
//   the client came through our container's gateway    localhost: the client is the container host
//   to a listener on all addresses
//   this broker itself                                 the local address of the connection
//   another broker, without a host, or with a          the same: all brokers are on this machine
//   loopback one that the client could not reach
//   another broker                                     its address in the network by which the
//                                                      client reached us; else its first address
//
// Unless its address is translated on the way, a client can reconnect to the address that it has
// just used. For the same reason a local client gets 127.0.0.1: localhost may resolve to ::1 first,
// where the broker may not listen.

#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "broker/api/request.h"
#include "broker/api/services.h"
#include "common/transport.h"
#include "metadata/image.h"

namespace barnabas::api {

bool is_loopback(std::string_view host);

// nullopt: the broker has no listener of that name.
std::optional<Endpoint> address_for(const metadata::Image& image,
                                    const metadata::BrokerImage& broker,
                                    const ConnectionFacts& connection, const Options& options);
// The same, ignoring advertised addresses that were set at run time.
std::optional<Endpoint> address_for(const metadata::BrokerImage& broker,
                                    const ConnectionFacts& connection, const Options& options);
bool has_listener(const metadata::BrokerImage& broker, std::string_view listener);

// Whether this broker's advertised address for `listener` is configured rather than automatic.
bool has_configured_address(const metadata::Image& image, std::string_view listener,
                            const Options& options);

// In a container, `auto` cannot see a published address. Returns the remedy if this client may have
// come through one, and an empty string otherwise.
std::string container_address_advice(const ConnectionFacts& connection, const Options& options);

// Logs the address chosen for this client, once for each listener and client network.
void log_advertised_address(const metadata::Image& image, const ConnectionFacts& connection,
                            const Options& options);

// The broker reported to clients as the controller. All brokers report the same one while it is
// live, and any broker forwards admin requests to the real controller. kNoBroker: none is live.
BrokerId stand_in_controller(const metadata::Image& image);

// Fills one element of `nodeEndpoints` (KIP-951) for `leader`; nothing if its address is unknown.
// `hosts` keeps the text that the message borrows.
template <class NodeEndpoint, class Hosts>
void add_node_endpoint(const metadata::Image& image, BrokerId leader,
                       const ConnectionFacts& connection, const Options& options,
                       std::vector<NodeEndpoint>& out, Hosts& hosts) {
  for (const NodeEndpoint& known : out) {
    if (known.node_id == leader.value()) return;
  }
  const metadata::BrokerImage* broker = image.broker(leader);
  if (broker == nullptr) return;
  const std::optional<Endpoint> address = address_for(image, *broker, connection, options);
  if (!address.has_value()) return;
  NodeEndpoint& endpoint = out.emplace_back();
  endpoint.node_id = leader.value();
  endpoint.host = hosts.emplace_back(address->host);
  endpoint.port = address->port;
  if (!broker->rack.empty()) endpoint.rack = hosts.emplace_back(broker->rack);
}

}  // namespace barnabas::api
