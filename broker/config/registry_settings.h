// A broker's settings for the schema registry.

#pragma once

#include <cstdint>
#include <optional>

#include "common/security_protocol.h"
#include "common/tls_settings.h"
#include "common/transport.h"
#include "metadata/settings/broker_settings.h"

namespace barnabas {
class ConfigReader;
}

namespace barnabas::broker {

struct BrokerConfig;

// In listener.name.NAME.*, in metrics and in the audit log.
inline constexpr char kRegistryListener[] = "REGISTRY";
inline constexpr const char* kRegistryProtocolKey =
    metadata::BrokerSettings::kRegistryProtocol.c_name();

struct RegistrySettings {
  std::optional<Endpoint> listener;  // nullopt: this broker serves no HTTP
  // With SASL, a request needs an `authorization` header or a client certificate.
  SecurityProtocol protocol = SecurityProtocol::kPlaintext;
  TlsSettings tls = {};
  int32_t replication = default_of<int32_t, metadata::BrokerSettings::schemas_replication_row>();

  bool reads_logins() const { return listener && protocol != SecurityProtocol::kPlaintext; }
  friend bool operator==(const RegistrySettings&, const RegistrySettings&) = default;
};

// Call it once the Kafka listeners have their TLS settings.
void read_registry_settings(ConfigReader& reader, BrokerConfig& config);

}  // namespace barnabas::broker
