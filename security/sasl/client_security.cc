#include "security/sasl/client_security.h"

#include <absl/strings/ascii.h>

#include <map>

#include "common/status.h"
#include "security/sasl/client_config.h"

namespace barnabas::sasl {
namespace {

// Such a plugin decides which brokers are trusted. The system's CAs must not take its place.
bool names_trust_plugin(const std::string& key, const std::string& value) {
  const std::string name = absl::AsciiStrToLower(absl::StripAsciiWhitespace(value));
  if (name.empty()) return false;
  if (key == "ssl.engine.factory.class") return !name.ends_with(".defaultsslenginefactory");
  return key == "ssl.trustmanager.algorithm" && !name.ends_with("pkix") && !name.ends_with("509");
}

}  // namespace

absl::Status take_client_security(std::vector<std::pair<std::string, std::string>>& properties,
                                  ClientSecurity& settings) {
  std::map<std::string, std::string> login;
  std::vector<std::pair<std::string, std::string>> others;
  for (const auto& [key, value] : properties) {
    const std::string trimmed(absl::StripAsciiWhitespace(value));
    if (is_client_key(key)) {
      login[key] = key == "sasl.password" ? value : trimmed;
    } else if (key == "security.protocol" || key == "controller.security.protocol") {
      const auto protocol = parse_security_protocol(trimmed);
      if (!protocol.has_value()) {
        return absl::InvalidArgumentError(key +
                                          " must be PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL");
      }
      if (key == "security.protocol") {
        settings.protocol = *protocol;
      } else {
        settings.controller_protocol = protocol;
      }
    } else if (const absl::Status tls = apply_tls_setting(key, trimmed, settings.tls);
               absl::IsNotFound(tls)) {
      others.emplace_back(key, value);
    } else {
      RETURN_IF_ERROR(annotate(tls, key));
    }
  }
  properties = std::move(others);
  for (const auto& [key, value] : properties) {
    if ((uses_tls(settings.protocol) ||
         uses_tls(settings.controller_protocol.value_or(settings.protocol))) &&
        settings.tls.truststore.location.empty() && settings.tls.truststore.certificates.empty() &&
        names_trust_plugin(key, value)) {
      return absl::InvalidArgumentError(
          key + ": Java plugins cannot be loaded. Use ssl.truststore.location");
    }
  }
  if (uses_sasl(settings.protocol) ||
      uses_sasl(settings.controller_protocol.value_or(settings.protocol))) {
    ASSIGN_OR_RETURN(settings.sasl, read_client_settings(login));
  }
  return absl::OkStatus();
}

}  // namespace barnabas::sasl
