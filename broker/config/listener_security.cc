#include "broker/config/listener_security.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <string>
#include <vector>

#include "common/tls/config.h"
#include "security/sasl/login_config.h"

namespace barnabas::broker {
namespace {

constexpr std::string_view kInterBrokerNameKey = BrokerConfig::kInterBrokerListener.name;
constexpr std::string_view kInterBrokerProtocolKey = BrokerConfig::kInterBrokerProtocol.name;

// nullptr after an error.
const ListenerConfig* choose_inter_broker_listener(ConfigReader& reader,
                                                   const std::vector<ListenerConfig>& listeners) {
  const auto protocol = parse_security_protocol(reader.text(BrokerConfig::kInterBrokerProtocol));
  if (!protocol.has_value()) {
    reader.fail(kInterBrokerProtocolKey, "must be PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL");
    return nullptr;
  }
  if (reader.has(kInterBrokerNameKey)) {
    const auto named =
        std::ranges::find(listeners, reader.text(kInterBrokerNameKey, ""), &ListenerConfig::name);
    if (named == listeners.end()) {
      reader.contradict(kInterBrokerNameKey, "listeners", "no listener has that name");
      return nullptr;
    }
    if (reader.has(kInterBrokerProtocolKey) && named->protocol != *protocol) {
      reader.contradict(kInterBrokerProtocolKey, kInterBrokerNameKey,
                        absl::StrCat("that listener uses ", to_string(named->protocol)));
    }
    return &*named;
  }
  auto found = std::ranges::find(listeners, *protocol, &ListenerConfig::protocol);
  if (found != listeners.end()) return &*found;
  if (reader.has(kInterBrokerProtocolKey)) {
    reader.fail(kInterBrokerProtocolKey, "no listener uses that protocol");
    return nullptr;
  }
  found = std::ranges::find_if(listeners, uses_tls, &ListenerConfig::protocol);
  return found == listeners.end() ? &listeners.front() : &*found;
}

void remark_on_inter_broker_listener(const ListenerConfig& chosen, BrokerConfig& config) {
  if (!uses_tls(chosen.protocol)) return;
  for (const ListenerConfig& listener : config.listeners) {
    if (listener.protocol != SecurityProtocol::kPlaintext) continue;
    config.remarks.push_back(
        absl::StrCat("the cluster is not secured until the plaintext listener ", listener.name,
                     " is removed: its clients can pose as brokers"));
  }
}

}  // namespace

void read_listener_security(ConfigReader& reader, BrokerConfig& config) {
  std::vector<std::string> tls_listeners;
  for (ListenerConfig& listener : config.listeners) {
    if (!uses_tls(listener.protocol)) continue;
    listener.tls = tls::read_listener_settings(reader, listener.name, listener.protocol);
    tls_listeners.push_back(listener.name);
  }
  const tls::ControllerListener controllers =
      tls::read_controller_listener(reader, /*is_controller=*/false);
  config.controller_tls = controllers.settings;
  config.controller_listener = controllers.name;
  config.controller_login =
      sasl::read_controller_login(reader, controllers, /*is_controller=*/false);
  if (controllers.uses_tls) tls_listeners.push_back(controllers.name);
  config.metrics_tls = tls::read_metrics_settings(reader);
  if (config.metrics_tls.has_value()) tls_listeners.emplace_back(tls::kMetricsListener);
  read_registry_settings(reader, config);
  if (uses_tls(config.registry.protocol)) tls_listeners.emplace_back(kRegistryListener);
  tls::check_config_keys(reader, tls_listeners);
  if (config.listeners.empty()) return;
  if (const ListenerConfig* chosen = choose_inter_broker_listener(reader, config.listeners)) {
    config.inter_broker_listener = chosen->name;
    remark_on_inter_broker_listener(*chosen, config);
  }
}

}  // namespace barnabas::broker
