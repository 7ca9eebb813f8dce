// Broker: the addresses that it registers with the controller.

#include <algorithm>
#include <utility>

#include "broker/server/broker.h"
#include "metadata/advertised.h"

namespace barnabas::broker {
namespace {

bool is_any_address(std::string_view host) {
  return host.empty() || host == "0.0.0.0" || host == "::";
}

}  // namespace

std::vector<metadata::ListenerAddress> Broker::registered_listeners() const {
  if (!config_.advertised.empty()) {
    std::vector<metadata::ListenerAddress> out = config_.advertised;
    for (metadata::ListenerAddress& listener : out) {
      for (size_t i = 0; i < endpoints_.size(); ++i) {
        if (config_.listeners[i].name != listener.name) continue;
        listener.protocol = to_string(config_.listeners[i].protocol);
        if (listener.port == 0) listener.port = endpoints_[i].port;
      }
    }
    return out;
  }
  std::vector<metadata::ListenerAddress> out;
  for (size_t i = 0; i < endpoints_.size(); ++i) {
    metadata::ListenerAddress& listener = out.emplace_back();
    listener.name = config_.listeners[i].name;
    listener.protocol = to_string(config_.listeners[i].protocol);
    const std::string& bound = config_.listeners[i].bind.host;
    listener.host = is_any_address(bound) ? reachable_host_ : bound;
    // An IPv4-only listener must not register an IPv6 address. Empty: use the source address.
    if (bound == "0.0.0.0" && listener.host.find(':') != std::string::npos) {
      const auto fits = std::find_if(
          config_.host.interfaces.begin(), config_.host.interfaces.end(),
          [](const InterfaceAddress& one) { return one.host.find(':') == std::string::npos; });
      listener.host = fits == config_.host.interfaces.end() ? "" : fits->host;
    }
    listener.port = endpoints_[i].port;
  }
  // A listener bound to all addresses registers every interface, so that any broker can give a
  // client the address in its network. The first entry of each name serves all other clients.
  const size_t own = out.size();
  for (size_t i = 0; i < own; ++i) {
    if (!is_any_address(config_.listeners[i].bind.host)) continue;
    for (const InterfaceAddress& interface : config_.host.interfaces) {
      if (interface.host == out[i].host) continue;
      metadata::ListenerAddress more = out[i];
      more.host = interface.host;
      out.push_back(std::move(more));
    }
  }
  return out;
}

}  // namespace barnabas::broker
