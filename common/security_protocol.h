// Kafka's four security protocols.

#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace barnabas {

enum class SecurityProtocol : uint8_t { kPlaintext, kSsl, kSaslPlaintext, kSaslSsl };

constexpr bool uses_tls(SecurityProtocol protocol) {
  return protocol == SecurityProtocol::kSsl || protocol == SecurityProtocol::kSaslSsl;
}
constexpr bool uses_sasl(SecurityProtocol protocol) {
  return protocol == SecurityProtocol::kSaslPlaintext || protocol == SecurityProtocol::kSaslSsl;
}

const char* to_string(SecurityProtocol protocol);  // "SASL_SSL"
// Ignores case.
std::optional<SecurityProtocol> parse_security_protocol(std::string_view name);

}  // namespace barnabas
