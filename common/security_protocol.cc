#include "common/security_protocol.h"

#include <absl/strings/match.h>

namespace barnabas {

const char* to_string(SecurityProtocol protocol) {
  switch (protocol) {
    case SecurityProtocol::kSsl:
      return "SSL";
    case SecurityProtocol::kSaslPlaintext:
      return "SASL_PLAINTEXT";
    case SecurityProtocol::kSaslSsl:
      return "SASL_SSL";
    case SecurityProtocol::kPlaintext:
      break;
  }
  return "PLAINTEXT";
}

std::optional<SecurityProtocol> parse_security_protocol(std::string_view name) {
  for (const auto protocol : {SecurityProtocol::kPlaintext, SecurityProtocol::kSsl,
                              SecurityProtocol::kSaslPlaintext, SecurityProtocol::kSaslSsl}) {
    if (absl::EqualsIgnoreCase({name.data(), name.size()}, to_string(protocol))) return protocol;
  }
  return std::nullopt;
}

}  // namespace barnabas
