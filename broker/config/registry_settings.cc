#include "broker/config/registry_settings.h"

#include <absl/strings/str_cat.h>

#include <string>

#include "broker/config/config.h"
#include "common/config/config_reader.h"
#include "common/tls/config.h"

namespace barnabas::broker {
namespace {

constexpr std::string_view kRegistryListenerKey = BrokerConfig::kRegistryAddress.name;

// The registry is by default as hard to reach as the best protected Kafka listener.
SecurityProtocol protocol_like(const std::vector<ListenerConfig>& listeners) {
  SecurityProtocol protocol = SecurityProtocol::kPlaintext;
  for (const ListenerConfig& listener : listeners) {
    if (uses_sasl(listener.protocol) || listener.tls.client_auth == ClientAuth::kRequired) {
      return SecurityProtocol::kSaslSsl;
    }
    if (uses_tls(listener.protocol)) protocol = SecurityProtocol::kSsl;
  }
  return protocol;
}

bool has_registry_key_store(const ConfigReader& reader) {
  for (const std::string prefix : {"", "listener.name.registry."}) {
    if (reader.has(prefix + "ssl.keystore.location") || reader.has(prefix + "ssl.keystore.key")) {
      return true;
    }
  }
  return false;
}

void check_unencrypted_registry(ConfigReader& reader, BrokerConfig& config) {
  const RegistrySettings& registry = config.registry;
  if (is_loopback_address(registry.listener->host)) return;
  const std::string risk =
      absl::StrCat("the schema registry at ", to_string(*registry.listener),
                   uses_sasl(registry.protocol) ? " takes passwords without encryption"
                                                : " is open to any client that reaches it");
  if (config.allow_insecure_listener) {
    return config.remarks.push_back(risk + " (allow.insecure.listener=true)");
  }
  reader.fail(kRegistryListenerKey,
              absl::StrCat(risk, ". Use 127.0.0.1, set ", kRegistryProtocolKey,
                           "=SASL_SSL, or write allow.insecure.listener=true"));
}

}  // namespace

void read_registry_settings(ConfigReader& reader, BrokerConfig& config) {
  RegistrySettings& registry = config.registry;
  registry.replication = config.schemas_replication;
  const auto protocol = parse_security_protocol(
      reader.text(kRegistryProtocolKey, to_string(protocol_like(config.listeners))));
  if (!protocol.has_value()) {
    return reader.fail(kRegistryProtocolKey, "must be PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL");
  }
  const std::string text = reader.text(kRegistryListenerKey, "");
  if (text.empty()) {
    if (reader.has(kRegistryProtocolKey)) {
      reader.warn(kRegistryProtocolKey,
                  absl::StrCat("has no effect without ", std::string(kRegistryListenerKey)));
    }
    return;
  }
  const auto endpoint = parse_endpoint(text);
  if (!endpoint.ok() || text.find('/') != std::string::npos) {
    return reader.fail(kRegistryListenerKey,
                       absl::StrCat("\"", text, "\" is not HOST:PORT, as in 127.0.0.1:8081"));
  }
  registry.listener = *endpoint;
  registry.protocol = *protocol;
  if (!uses_tls(*protocol)) return check_unencrypted_registry(reader, config);
  if (!has_registry_key_store(reader)) {
    return reader.fail(kRegistryListenerKey,
                       absl::StrCat("the schema registry uses ", to_string(*protocol),
                                    ", and has no key store. Set ssl.keystore.location, or choose "
                                    "another ",
                                    kRegistryProtocolKey));
  }
  registry.tls = tls::read_listener_settings(reader, kRegistryListener, SecurityProtocol::kSsl);
}

}  // namespace barnabas::broker
