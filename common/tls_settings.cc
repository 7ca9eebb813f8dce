#include "common/tls_settings.h"

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <utility>

namespace barnabas {
namespace {

std::string* text_field(std::string_view key, TlsSettings& settings) {
  KeyStore& own = settings.keystore;
  TrustStore& trust = settings.truststore;
  const std::pair<std::string_view, std::string*> fields[] = {
      {"ssl.keystore.location", &own.location},
      {"ssl.keystore.password", &own.password},
      {"ssl.keystore.key.location", &own.key_location},
      {"ssl.keystore.key", &own.key},
      {"ssl.keystore.certificate.chain", &own.certificate_chain},
      {"ssl.key.password", &own.key_password},
      {"ssl.truststore.location", &trust.location},
      {"ssl.truststore.password", &trust.password},
      {"ssl.truststore.certificates", &trust.certificates},
      {"ssl.crl.location", &settings.crl_location},
      {"ssl.principal.mapping.rules", &settings.principal_rules},
      {"ssl.node.mapping.rules", &settings.node_rules},
      // librdkafka
      {"ssl.certificate.location", &own.location},
      {"ssl.certificate.pem", &own.certificate_chain},
      {"ssl.key.location", &own.key_location},
      {"ssl.key.pem", &own.key},
      {"ssl.ca.location", &trust.location},
      {"ssl.ca.pem", &trust.certificates},
  };
  for (const auto& [name, field] : fields) {
    if (name == key) return field;
  }
  return nullptr;
}

std::vector<std::string> split_tls_list(const std::string& value) {
  return absl::StrSplit(value, absl::ByAnyChar(", "), absl::SkipEmpty());
}

absl::Status require_one_of(const std::string& value,
                            std::initializer_list<std::string_view> allowed, const char* advice) {
  if (std::find(allowed.begin(), allowed.end(), value) != allowed.end()) return absl::OkStatus();
  return absl::InvalidArgumentError(advice);
}

// Kafka's older default also lists TLSv1 and TLSv1.1. They are accepted here and stay disabled.
absl::Status apply_tls_versions(const std::string& lower, TlsSettings& settings) {
  constexpr char kAdvice[] = "must list TLSv1.2, TLSv1.3 or both";
  settings.tls12 = settings.tls13 = false;
  for (const std::string& version : split_tls_list(lower)) {
    settings.tls12 |= version == "tlsv1.2";
    settings.tls13 |= version == "tlsv1.3";
    absl::Status known =
        require_one_of(version, {"tlsv1", "tlsv1.1", "tlsv1.2", "tlsv1.3"}, kAdvice);
    if (!known.ok()) return known;
  }
  return settings.tls12 || settings.tls13 ? absl::OkStatus() : absl::InvalidArgumentError(kAdvice);
}

}  // namespace

absl::Status apply_tls_setting(std::string_view key, std::string_view value,
                               TlsSettings& settings) {
  if (std::string* field = text_field(key, settings)) {
    *field = key == "ssl.ca.location" && value == "probe" ? "" : value;  // the system's CAs
    return absl::OkStatus();
  }
  const std::string lower = absl::AsciiStrToLower(std::string(value));
  if (key == "ssl.keystore.type" || key == "ssl.truststore.type") {
    return require_one_of(lower, {"pem", "pkcs12", "jks"}, "must be PEM, PKCS12 or JKS");
  }
  if (key == "ssl.protocol") {
    return require_one_of(lower, {"tls", "tlsv1.2", "tlsv1.3"}, "must be TLSv1.2 or TLSv1.3");
  }
  if (key == "ssl.enabled.protocols") return apply_tls_versions(lower, settings);
  if (key == "ssl.cipher.suites") {
    settings.cipher_suites = split_tls_list(std::string(value));
    return absl::OkStatus();
  }
  if (key == "ssl.endpoint.identification.algorithm") {
    settings.verify_host = !lower.empty() && lower != "none";
    return require_one_of(lower, {"https", "none", ""}, "must be https or empty");
  }
  if (key == "ssl.client.auth") {
    settings.client_auth = lower == "none"        ? ClientAuth::kNone
                           : lower == "requested" ? ClientAuth::kRequested
                                                  : ClientAuth::kRequired;
    return require_one_of(lower, {"none", "requested", "required"},
                          "must be none, requested or required");
  }
  if (key == "ssl.reload.interval.ms") {
    int32_t interval = 0;
    if (!absl::SimpleAtoi(lower, &interval) || interval < 0) {
      return absl::InvalidArgumentError("must be a number from 0 to 2147483647");
    }
    settings.reload_interval = std::chrono::milliseconds(interval);
    return absl::OkStatus();
  }
  return absl::NotFoundError("is not a TLS setting");
}

}  // namespace barnabas
