#include "broker/server/listener_conditions.h"

#include <algorithm>

namespace barnabas::broker {

SecurityProtocol inter_broker_protocol(const BrokerConfig& config) {
  const auto found =
      std::ranges::find(config.listeners, config.inter_broker_listener, &ListenerConfig::name);
  return found == config.listeners.end() ? SecurityProtocol::kPlaintext : found->protocol;
}

void raise_listener_conditions(const BrokerConfig& config, Conditions& conditions) {
  const SecurityProtocol between_brokers = inter_broker_protocol(config);
  if (between_brokers == SecurityProtocol::kSaslPlaintext && !config.broker_login.has_value()) {
    conditions.set(Condition::kReplicationImpossible, "",
                   "this broker has no login for " + config.inter_broker_listener);
  }
  for (const ListenerConfig& listener : config.listeners) {
    if (listener.protocol != SecurityProtocol::kPlaintext) continue;
    if (uses_tls(between_brokers)) {
      conditions.set(Condition::kPlaintextListener, listener.name, "listener " + listener.name);
    } else if (config.broker_login.has_value() && !config.authorizer.strict) {
      conditions.set(Condition::kOpenListener, listener.name,
                     "clients of the listener " + listener.name + " can pose as brokers");
    }
  }
}

}  // namespace barnabas::broker
