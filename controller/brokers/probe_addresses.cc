#include "controller/brokers/probe_addresses.h"

#include <string>

namespace barnabas::controller {
namespace {

// A name or a route may begin to work after the broker has started.
constexpr Duration kTestListenersAgain = std::chrono::seconds(5);

// Leaves out loopback listeners of a remote broker: they lead to the controller's own machine.
std::vector<Endpoint> listener_endpoints(const metadata::BrokerImage& broker) {
  std::vector<Endpoint> endpoints;
  for (const metadata::ListenerAddress& listener : broker.listeners) {
    const std::string& host = listener.host.empty() ? broker.peer_host : listener.host;
    if (host.empty()) continue;
    if (is_loopback_address(host) && !is_loopback_address(broker.peer_host)) continue;
    endpoints.push_back({host, listener.port});
  }
  return endpoints;
}

}  // namespace

std::vector<Endpoint> ProbeAddresses::to_test(const metadata::BrokerImage& broker, Instant now) {
  Entry& entry = entries_[broker.id];
  if (entry.epoch != broker.epoch) {
    entry = Entry{};
    entry.epoch = broker.epoch;
  }
  if (entry.reachable || now < entry.next_test) return {};
  entry.next_test = now + kTestListenersAgain;
  return listener_endpoints(broker);
}

void ProbeAddresses::tested(Incarnation who, const Endpoint& at, Probe result) {
  const auto found = entries_.find(who.broker);
  if (found == entries_.end() || found->second.epoch != who.epoch) return;
  Entry& entry = found->second;
  if (result == Probe::kAccepted && !entry.reachable) entry.reachable = at;
  if (result == Probe::kRefused) entry.refused = true;
}

std::vector<Endpoint> ProbeAddresses::to_probe(const metadata::BrokerImage& broker,
                                               bool attached) const {
  const auto found = entries_.find(broker.id);
  const bool tested = found != entries_.end() && found->second.epoch == broker.epoch;
  if (tested && found->second.reachable) return {*found->second.reachable};
  if (attached || (tested && found->second.refused)) return {};
  return listener_endpoints(broker);
}

}  // namespace barnabas::controller
