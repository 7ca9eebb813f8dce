#include "common/tls_settings.h"

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <utility>

namespace barnabas {
namespace {

std::string* librdkafka_field(std::string_view key, TlsSettings& settings) {
  KeyStore& own = settings.keystore;
  TrustStore& trust = settings.truststore;
  const std::pair<std::string_view, std::string*> fields[] = {
      {"ssl.certificate.location", &own.location}, {"ssl.certificate.pem", &own.certificate_chain},
      {"ssl.key.location", &own.key_location},     {"ssl.key.pem", &own.key},
      {"ssl.ca.location", &trust.location},        {"ssl.ca.pem", &trust.certificates},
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

absl::Status apply_tls_row(const DeclaredSetting& setting, std::string_view value) {
  const ConfigKey& key = setting.key;
  if (int64_t number = 0;
      (key.type == KeyType::kInt || key.type == KeyType::kLong) &&
      (!absl::SimpleAtoi(std::string(value), &number) || number < key.min || number > key.max)) {
    return absl::InvalidArgumentError(
        absl::StrCat("must be a number from ", key.min, " to ", key.max));
  }
  assign_setting(key, value, *setting.field);
  return absl::OkStatus();
}

}  // namespace

absl::Status apply_tls_setting(std::string_view key, std::string_view value,
                               TlsSettings& settings) {
  if (std::string* field = librdkafka_field(key, settings)) {
    *field = key == "ssl.ca.location" && value == "probe" ? "" : value;  // the system's CAs
    return absl::OkStatus();
  }
  const std::string lower = absl::AsciiStrToLower(std::string(value));
  if (key == KeyStore::kType.name || key == TrustStore::kType.name) {
    return require_one_of(lower, {"pem", "pkcs12", "jks"}, "must be PEM, PKCS12 or JKS");
  }
  if (key == "ssl.protocol") {
    return require_one_of(lower, {"tls", "tlsv1.2", "tlsv1.3"}, "must be TLSv1.2 or TLSv1.3");
  }
  if (key == TlsSettings::kProtocols.name) return apply_tls_versions(lower, settings);
  if (key == TlsSettings::kCipherSuites.name) {
    settings.cipher_suites = split_tls_list(std::string(value));
    return absl::OkStatus();
  }
  if (key == "ssl.endpoint.identification.algorithm") {
    settings.verify_host = !lower.empty() && lower != "none";
    return require_one_of(lower, {"https", "none", ""}, "must be https or empty");
  }
  if (key == TlsSettings::kClientAuth.name) {
    settings.client_auth = lower == "none"        ? ClientAuth::kNone
                           : lower == "requested" ? ClientAuth::kRequested
                                                  : ClientAuth::kRequired;
    return require_one_of(lower, {"none", "requested", "required"},
                          "must be none, requested or required");
  }
  for (const auto& rows : {declared_settings(settings.keystore),
                           declared_settings(settings.truststore), declared_settings(settings)}) {
    for (const DeclaredSetting& setting : rows) {
      if (setting.key.name == key && setting.field.has_value())
        return apply_tls_row(setting, value);
    }
  }
  return absl::NotFoundError("is not a TLS setting");
}

}  // namespace barnabas
