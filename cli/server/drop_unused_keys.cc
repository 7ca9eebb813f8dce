#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <set>

#include "broker/config/config_keys.h"
#include "broker/config/kafka_keys.h"
#include "cli/server/kafka_rules.h"
#include "common/config/listener_keys.h"
#include "common/tls/config.h"
#include "common/tls_settings.h"
#include "security/sasl/server_config.h"

namespace barnabas::cli::server {
namespace {

// Whether the line names a class of Kafka's whose work Barnabas does anyway.
bool names_built_in_class(std::string_view name, const std::string& value) {
  const std::string package = "org.apache.kafka.common.security.";
  if (name == "ssl.engine.factory.class") return value == package + "ssl.DefaultSslEngineFactory";
  return name == "sasl.oauthbearer.jwt.validator.class" &&
         (value == package + "oauthbearer.DefaultJwtValidator" ||
          value == package + "oauthbearer.BrokerJwtValidator");
}

bool is_known_key(std::string_view name) {
  return broker::kind_of(name) != broker::KeyKind::kUnknown ||
         broker::find_kafka_key(name) != nullptr;
}

// Without that line, a listener could run in plaintext.
bool is_misspelt_protocol_map(const std::string& key) {
  return !is_known_key(key) && nearest_match(key, broker::all_key_names()) == kProtocolMapKey;
}

class UnusedKeys {
 public:
  explicit UnusedKeys(const Properties& properties)
      : uses_sasl_(any_listener_uses(properties, "SASL")) {
    ConfigReader trial(properties);
    uses_tls_ = any_listener_uses(properties, "SSL") ||
                !absl::EqualsIgnoreCase(trial.text("metrics.security.protocol", "PLAINTEXT"),
                                        "PLAINTEXT") ||
                trial.boolean("controller.listener.mixed.protocols", false);
    uses_kerberos_ = uses_sasl_ && std::ranges::any_of(properties.entries(), [](const auto& one) {
                       return one.first.ends_with("sasl.enabled.mechanisms") &&
                              absl::StrContains(absl::AsciiStrToUpper(one.second.value), "GSSAPI");
                     });
    tls::check_config_keys(trial, {});
    static_cast<void>(sasl::read_server_settings(trial, {}, /*reads_header=*/false));
    for (const ConfigFinding& finding : trial.findings()) {
      if (finding.is_error) refused_without_listener_.insert(finding.key);
    }
  }

  // The warning for a line that is dropped; empty if the line stays.
  std::string warning(const std::string& key, const std::string& value) const {
    const std::string_view name = broker::unprefixed_key(key);
    if (name.starts_with("ssl.")) return tls_warning(key, name, value);
    if (sasl::is_server_key(key)) return sasl_warning(key, name);
    if (tls::is_config_key(key)) return "";
    if (name == "security.providers" || name.starts_with("password.encoder.")) {
      return "has no effect: Barnabas does not use Java's cryptography";
    }
    if (name == "max.connection.creation.rate") {
      return "NOT ENFORCED: set max.connections and max.connections.per.ip instead";
    }
    const bool is_known = is_known_key(name);
    if (name != key && is_known) {
      return absl::StrCat("NOT ENFORCED: Barnabas cannot set ", std::string(name),
                          " for one listener");
    }
    // With a listener's prefix, it may be a misspelt security key.
    if (is_known || (name != key && is_secured())) return "";
    const auto near = nearest_match(name, broker::all_key_names());
    return near.has_value() ? absl::StrCat("ignored: there is no such key; is ", *near, " meant?")
                            : "ignored: there is no such key";
  }

 private:
  bool is_secured() const { return uses_tls_ || uses_sasl_; }

  const char* tls_warning(const std::string& key, std::string_view name,
                          const std::string& value) const {
    if (!uses_tls_ && refused_without_listener_.contains(key)) {
      return "NOT ENFORCED: no listener uses SSL or SASL_SSL, so nothing is encrypted";
    }
    TlsSettings unused;
    if (name == "ssl.protocol" && !apply_tls_setting(name, value, unused).ok()) {
      return "has no effect: ssl.enabled.protocols chooses between TLS 1.2 and 1.3";
    }
    return "";
  }

  const char* sasl_warning(const std::string& key, std::string_view name) const {
    if (name.starts_with("delegation.token.") && !is_known_key(name)) {
      return "ignored: there is no such key";
    }
    if (is_kerberos_key(key) && !uses_kerberos_) return "has no effect: no listener uses GSSAPI";
    if (name == "sasl.mechanism") {
      return "has no effect: it is a client's key. A broker reads sasl.enabled.mechanisms";
    }
    // A node with TLS also checks logins on its HTTP and gRPC ports.
    if (!is_secured() && refused_without_listener_.contains(key)) {
      return "NOT ENFORCED: no listener uses SASL";
    }
    return "";
  }

  const bool uses_sasl_;
  bool uses_tls_ = false;
  bool uses_kerberos_ = false;
  std::set<std::string> refused_without_listener_;
};

}  // namespace

void drop_unused_keys(ConfigReader& reader, Properties& out) {
  const UnusedKeys unused(out);
  for (const auto& [key, entry] : reader.properties().entries()) {
    if (out.find(key) == nullptr) continue;
    const std::string value = reader.text(key, "");
    if (names_built_in_class(broker::unprefixed_key(key), value)) {
      out.erase(key);
    } else if (is_misspelt_protocol_map(key)) {
      reader.fail(key, absl::StrCat("there is no such key; is ", kProtocolMapKey, " meant?"));
      out.erase(key);
    } else if (const std::string warning = unused.warning(key, value); !warning.empty()) {
      reader.warn(key, warning);
      out.erase(key);
    }
  }
}

}  // namespace barnabas::cli::server
