// Reads the TLS settings in a broker's or controller's file.

#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/config/config_reader.h"
#include "common/security_protocol.h"
#include "common/tls_settings.h"

namespace barnabas::tls {

// In listener.name.NAME.* and in metrics, the HTTP port has this name.
inline constexpr char kMetricsListener[] = "METRICS";
// In metrics and logs, whatever controller.listener.names says.
inline constexpr char kControllerListener[] = "CONTROLLER";

// Whether the functions below take care of this key, with or without a listener's prefix.
bool is_config_key(std::string_view key);
// Reports misspelt ssl.* keys, and those that no listener in `tls_listeners` uses.
void check_config_keys(ConfigReader& reader, const std::vector<std::string>& tls_listeners);

// As in Kafka, a SASL_SSL listener takes ssl.client.auth only with its prefix.
TlsSettings read_listener_settings(ConfigReader& reader, const std::string& listener,
                                   SecurityProtocol protocol);
// nullopt: the HTTP port is plaintext.
std::optional<TlsSettings> read_metrics_settings(ConfigReader& reader);

struct ControllerListener {
  std::string name;
  SecurityProtocol protocol = SecurityProtocol::kPlaintext;  // as the file maps it
  std::optional<TlsSettings> settings = {};                  // set if either flag is
  bool uses_tls = false;                                     // its protocol is SSL or SASL_SSL
  bool mixed = false;  // a controller accepts both TLS and plaintext
};
// Fails if the file has keys or a login for a controller's listener, but gives it no protocol.
void check_controller_has_protocol(ConfigReader& reader, const std::string& listener);
// `own_name` is the name in a controller's `listeners`, if any.
ControllerListener read_controller_listener(ConfigReader& reader, bool is_controller,
                                            const std::string& own_name = "");

}  // namespace barnabas::tls
