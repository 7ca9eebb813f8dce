// Reads the security settings of a client's properties, by their Java or librdkafka names.
#pragma once

#include <absl/status/status.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/security_protocol.h"
#include "common/tls_settings.h"
#include "security/sasl/settings.h"

namespace barnabas::sasl {

struct ClientSecurity {
  SecurityProtocol protocol = SecurityProtocol::kPlaintext;
  std::optional<SecurityProtocol> controller_protocol = {};
  TlsSettings tls = {};
  ClientSettings sasl = {};
};

// Moves security.protocol, controller.security.protocol, and the ssl.* and sasl.* settings from
// `properties` into `settings`. Of two equal keys, the later wins. An error never quotes a secret.
absl::Status take_client_security(std::vector<std::pair<std::string, std::string>>& properties,
                                  ClientSecurity& settings);

}  // namespace barnabas::sasl
