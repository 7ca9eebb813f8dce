// Reads a client's SASL settings, by their Java or their librdkafka names, and gets its secret.

#pragma once

#include <absl/status/statusor.h>

#include <map>
#include <string>
#include <string_view>

#include "security/sasl/settings.h"

namespace barnabas::sasl {

inline bool is_client_key(std::string_view key) { return key.starts_with("sasl."); }

// Ignores keys that are not SASL settings. An error names the key and never quotes a secret.
absl::StatusOr<ClientSettings> read_client_settings(
    const std::map<std::string, std::string>& properties);

// The password, or for OAUTHBEARER a token from the settings' URL. Blocks while it fetches one.
absl::StatusOr<std::string> client_secret(const ClientSettings& settings);

// Whether the login can also be sent in an `authorization` header.
inline bool has_header(const ClientSettings& settings) {
  return settings.mechanism != Mechanism::kGssapi && !settings.is_delegation_token;
}
// The `authorization` header for gRPC and HTTP calls. Send it over TLS only.
absl::StatusOr<std::string> authorization_header(const ClientSettings& settings);

}  // namespace barnabas::sasl
