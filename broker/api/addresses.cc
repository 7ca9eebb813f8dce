#include "broker/api/addresses.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>

#include "common/transport.h"
#include "metadata/rules/advertised.h"

namespace barnabas::api {
namespace {

constexpr int kGatewayPrefix = 32;  // one IPv4 address

// Strips the prefix with which IPv6 sockets report IPv4 peers.
std::string_view without_mapping(std::string_view host) {
  constexpr std::string_view kMapped = "::ffff:";
  if (host.substr(0, kMapped.size()) == kMapped) host.remove_prefix(kMapped.size());
  return host;
}

// The network prefix length of `local`, an address of this machine.
int prefix_of(std::string_view local, const Options& options) {
  for (const broker::InterfaceAddress& own : options.host.interfaces) {
    if (own.host == local) return own.prefix;
  }
  return local.find(':') == std::string_view::npos ? 24 : 64;
}

bool is_own(std::string_view host, const Options& options) {
  return std::any_of(options.host.interfaces.begin(), options.host.interfaces.end(),
                     [&](const broker::InterfaceAddress& own) { return own.host == host; });
}

// The address that `broker` has registered for the listener in the network of `reached`, or
// nullptr. Skips addresses that this machine also has: a container bridge has the same address on
// every host, so that address does not lead to the other broker.
const metadata::ListenerAddress* in_network_of(std::string_view reached,
                                               const metadata::BrokerImage& broker,
                                               const std::string& listener,
                                               const Options& options) {
  const int prefix = prefix_of(reached, options);
  for (const metadata::ListenerAddress& address : broker.listeners) {
    if (address.name == listener && !is_own(address.host, options) &&
        in_same_network(address.host, reached, prefix)) {
      return &address;
    }
  }
  return nullptr;
}

// The advertised.map rule for a client at `peer`. nullptr: no rule matches, or the rule is auto.
const broker::AdvertisedRule* rule_for(std::string_view peer, const Options& options) {
  for (const broker::AdvertisedRule& rule : options.advertised_map) {
    if (!rule.network.empty() && !in_same_network(rule.network, peer, rule.prefix)) continue;
    return rule.is_auto ? nullptr : &rule;
  }
  return nullptr;
}

// Whether the client is the machine that runs this container, and uses a published port. A listener
// that is bound to one address is reached at that address, and may have nothing on localhost.
bool uses_published_port(const ConnectionFacts& connection, const Options& options) {
  const std::string& gateway = options.host.container_gateway;
  return !gateway.empty() && without_mapping(connection.peer.host) == gateway &&
         std::ranges::count(options.single_address_listeners, connection.listener) == 0;
}

}  // namespace

bool is_loopback(std::string_view host) { return is_loopback_address(without_mapping(host)); }

bool has_listener(const metadata::BrokerImage& broker, std::string_view listener) {
  return std::any_of(broker.listeners.begin(), broker.listeners.end(),
                     [&](const metadata::ListenerAddress& one) { return one.name == listener; });
}

bool has_configured_address(const metadata::Image& image, std::string_view listener,
                            const Options& options) {
  return !options.advertise_reached || !options.advertised_map.empty() ||
         metadata::advertised_address(image, options.self, listener).has_value();
}

std::optional<Endpoint> address_for(const metadata::Image& image,
                                    const metadata::BrokerImage& broker,
                                    const ConnectionFacts& connection, const Options& options) {
  // The broker may have restarted with other listeners since the address was set.
  if (!has_listener(broker, connection.listener)) return std::nullopt;
  if (const auto set = metadata::advertised_address(image, broker.id, connection.listener)) {
    return Endpoint{set->host, set->port};
  }
  return address_for(broker, connection, options);
}

std::optional<Endpoint> address_for(const metadata::BrokerImage& broker,
                                    const ConnectionFacts& connection, const Options& options) {
  const auto first = std::find_if(
      broker.listeners.begin(), broker.listeners.end(),
      [&](const metadata::ListenerAddress& one) { return one.name == connection.listener; });
  if (first == broker.listeners.end()) return std::nullopt;
  const std::string reached(without_mapping(connection.local.host));
  if (!options.advertise_reached || reached.empty()) {
    return Endpoint{first->host.empty() ? reached : first->host, first->port};
  }
  const bool is_self = broker.id == options.self;
  const bool is_outside = is_loopback(first->host) && !is_loopback(reached);
  const std::string_view peer = without_mapping(connection.peer.host);
  if (const auto* rule = rule_for(peer, options)) {
    return expand_advertised_rule(*rule, broker.id,
                                  broker.host_name.empty() ? first->host : broker.host_name);
  }
  if (uses_published_port(connection, options)) return Endpoint{"localhost", first->port};
  if (first->host.empty() || is_self || is_outside) return Endpoint{reached, first->port};
  if (const auto* near = in_network_of(reached, broker, connection.listener, options)) {
    return Endpoint{near->host, near->port};
  }
  return Endpoint{first->host, first->port};
}

std::string container_address_advice(const ConnectionFacts& connection, const Options& options) {
  const std::string_view peer = without_mapping(connection.peer.host);
  const std::string_view reached = without_mapping(connection.local.host);
  if (options.host.container_gateway.empty() || rule_for(peer, options) != nullptr) return "";
  const bool is_from_host = uses_published_port(connection, options);
  if (!is_from_host &&
      (is_loopback(peer) || in_same_network(peer, reached, prefix_of(reached, options)))) {
    return "";
  }
  return absl::StrCat(
      is_from_host ? "That works only on the container's host, with the same port number"
                   : "That is this container's own address, and not that of a published port",
      ". If the clients cannot connect, give them the host's address and the published port: "
      "barnabas config set --node ",
      options.self.value(), " advertised=", connection.listener, "://HOST:PORT");
}

void log_advertised_address(const metadata::Image& image, const ConnectionFacts& connection,
                            const Options& options) {
  if (!options.advertise_reached || options.guesses == nullptr) return;
  if (metadata::advertised_address(image, options.self, connection.listener)) return;
  const std::string_view peer = without_mapping(connection.peer.host);
  const std::string_view reached = without_mapping(connection.local.host);
  std::string network =
      is_loopback(peer) ? "this machine" : network_of(peer, prefix_of(reached, options));
  // The gateway is told another address than the containers in its network.
  if (uses_published_port(connection, options)) network = network_of(peer, kGatewayPrefix);
  if (!options.guesses->is_new(connection.listener, network)) return;
  Guess guess{connection.listener, network, std::string(reached),
              "the address that they connected to"};
  const auto* rule = rule_for(peer, options);
  if (rule != nullptr) {
    guess.told = to_string(expand_advertised_rule(*rule, options.self, options.host.name));
    guess.reason = "advertised.map";
  } else if (uses_published_port(connection, options)) {
    guess.told = "localhost";
    guess.reason = "they come through this container's gateway";
  }
  if (!options.guesses->add(guess)) return;
  const std::string advice = container_address_advice(connection, options);
  LOG(INFO) << (rule != nullptr ? "advertised.map" : "advertised.listeners=auto") << ": clients of "
            << guess.listener << " from " << network << " are told that this broker is at "
            << guess.told << (rule != nullptr ? "" : " (" + guess.reason + ")")
            << (advice.empty() ? "" : ". ") << advice;
}

BrokerId stand_in_controller(const metadata::Image& image) {
  for (const auto& [id, broker] : image.brokers()) {
    if (!broker.fenced) return id;
  }
  return kNoBroker;
}

}  // namespace barnabas::api
