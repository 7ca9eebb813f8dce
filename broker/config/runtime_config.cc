#include "broker/config/runtime_config.h"

#include <absl/strings/str_cat.h>

#include <map>

#include "common/config/host_limits.h"
#include "common/config/listener_keys.h"
#include "common/status.h"
#include "common/tls/config.h"
#include "metadata/settings/runtime_keys.h"

namespace barnabas::broker {
namespace {

void assign_runtime_value(std::string_view key, std::string_view value, BrokerConfig& config) {
  assign_declared<metadata::BrokerSettings>(config, key, value);
  assign_declared<metadata::RemoteStorageSettings>(config.tier, key, value);
  assign_declared(config.client_limits, key, value);
  assign_declared(config.transactions, key, value);
  assign_declared(config.shares, key, value);
}

// By the prefix of their keys.
std::map<std::string, TlsSettings*> tls_listeners_of(BrokerConfig& config) {
  std::map<std::string, TlsSettings*> found;
  for (ListenerConfig& listener : config.listeners) {
    if (uses_tls(listener.protocol)) found[listener_prefix(listener.name)] = &listener.tls;
  }
  if (config.controller_tls.has_value()) {
    found[listener_prefix(config.controller_listener)] = &*config.controller_tls;
  }
  if (config.metrics_tls.has_value()) {
    found[listener_prefix(tls::kMetricsListener)] = &*config.metrics_tls;
  }
  if (uses_tls(config.registry.protocol)) {
    found[listener_prefix(kRegistryListener)] = &config.registry.tls;
  }
  return found;
}

// A store that is named at runtime replaces the file's, in whichever form the file has it.
void forget_replaced_stores(const metadata::ConfigMap& values, const std::string& prefix,
                            TlsSettings& settings) {
  const auto has = [&](const char* key) { return values.contains(prefix + key); };
  if (has("ssl.keystore.location") || has("ssl.keystore.certificate.chain")) {
    settings.keystore = {.password = settings.keystore.password,
                         .key_password = settings.keystore.key_password};
  }
  if (has("ssl.truststore.location") || has("ssl.truststore.certificates")) {
    settings.truststore = {.password = settings.truststore.password};
  }
}

}  // namespace

absl::Status apply_runtime_values(const metadata::ConfigMap& values, BrokerConfig& config) {
  const std::map<std::string, TlsSettings*> listeners = tls_listeners_of(config);
  for (const auto& [prefix, settings] : listeners)
    forget_replaced_stores(values, prefix, *settings);
  absl::Status status;
  for (const auto& [name, value] : values) {
    const ConfigKey* const key = metadata::find_runtime_key(name);
    if (key == nullptr || !key->has_effect) continue;
    if (name == kHostLimitsKey) {
      const auto limits = parse_host_limits(value);
      if (limits.ok()) config.client_limits.connections_by_host = *limits;
    } else if (key->name == name) {
      assign_runtime_value(name, value, config);
    } else if (const auto listener = listeners.find(name.substr(0, name.size() - key->name.size()));
               listener != listeners.end()) {
      status.Update(annotate(apply_tls_setting(key->name, value, *listener->second), name));
    } else {
      status.Update(absl::InvalidArgumentError(
          absl::StrCat(name, ": no listener of that name uses TLS on this broker")));
    }
  }
  return status;
}

}  // namespace barnabas::broker
