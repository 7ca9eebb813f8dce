#include "common/tls/config.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <array>
#include <iterator>

#include "common/config/listener_keys.h"
#include "common/nearest.h"
#include "common/tls/name_rules.h"
#include "common/tls/stores.h"

namespace barnabas::tls {
namespace {

constexpr std::string_view kMetricsProtocolKey = MetricsTlsKeys::kMetricsProtocol.name;
constexpr std::string_view kMixedKey = ControllerTlsKeys::kMixedProtocols.name;
constexpr char kPrincipalBuilderKey[] = "principal.builder.class";
constexpr std::string_view kClientAuthKey = TlsSettings::kClientAuth.name;

// A listener that has one of a group takes none of that group from the unprefixed keys.
constexpr std::array kKeySources = {KeyStore::location_row.name,
                                    KeyStore::certificate_chain_row.name, KeyStore::key_row.name,
                                    KeyStore::key_location_row.name};
constexpr std::array kTrustSources = {TrustStore::location_row.name,
                                      TrustStore::certificates_row.name};
constexpr std::array<std::string_view, 6> kJavaOnlyKeys = {"ssl.allow.dn.changes",
                                                           "ssl.allow.san.changes",
                                                           "ssl.keymanager.algorithm",
                                                           "ssl.provider",
                                                           "ssl.secure.random.implementation",
                                                           "ssl.trustmanager.algorithm"};

std::vector<std::string> tls_key_names() {
  // These two are client settings, which Kafka also accepts in a node's file.
  std::vector<std::string> names = {"ssl.endpoint.identification.algorithm", "ssl.protocol"};
  for (const ConfigKey& key : declared_keys<KeyStore, TrustStore, TlsSettings>())
    names.emplace_back(key.name);
  std::ranges::sort(names);
  return names;
}

// Several listeners may share a line, and it is reported once.
void fail_once(ConfigReader& reader, const std::string& key, const absl::Status& status) {
  if (status.ok()) return;
  const std::string why(status.message());
  const bool known = std::ranges::any_of(reader.findings(), [&](const ConfigFinding& finding) {
    return finding.key == key && finding.text.ends_with(why);
  });
  if (known) return;
  if (absl::IsNotFound(status)) return reader.warn(key, why);  // a file of another machine, perhaps
  reader.fail_hidden(key, why);
}

void apply_key(ConfigReader& reader, const std::string& key, TlsSettings& settings) {
  if (!reader.has(key)) return;
  fail_once(reader, key,
            apply_tls_setting(without_listener_prefix(key), reader.text(key, ""), settings));
}

// Returns the first key that is set.
template <size_t N>
std::string apply_group(ConfigReader& reader, const std::string& listener,
                        const std::array<std::string_view, N>& group, TlsSettings& settings) {
  const bool own = std::ranges::any_of(
      group, [&](std::string_view key) { return listener_key(reader, listener, key) != key; });
  std::string first;
  for (const std::string_view name : group) {
    const std::string key = (own ? listener_prefix(listener) : std::string()).append(name);
    apply_key(reader, key, settings);
    if (first.empty() && reader.has(key)) first = key;
  }
  return first;
}

bool restates_default(std::string_view key, const std::string& value) {
  TlsSettings settings;
  return apply_tls_setting(key, value, settings).ok() && settings == TlsSettings{};
}

// A controller listener without an entry is PLAINTEXT, as in Kafka. So a mistyped entry must fail.
SecurityProtocol mapped_protocol(ConfigReader& reader, const std::string& listener,
                                 bool is_controller) {
  const std::string map = reader.text(kProtocolMapKey, "");
  const std::string protocol = listener_protocol(map, listener);
  const std::optional<SecurityProtocol> known = parse_security_protocol(protocol);
  const std::vector<ProtocolMapping> mappings = parse_protocol_map(map);
  const auto is_own = [&](const ProtocolMapping& mapping) {
    return mapping.well_formed && absl::EqualsIgnoreCase(mapping.listener, listener);
  };
  const auto contradicts = [&](const ProtocolMapping& mapping) {
    return is_own(mapping) && !absl::EqualsIgnoreCase(mapping.protocol, protocol);
  };
  // Entries such as SSL:SSL are Kafka's defaults, and a broker has listeners of any name.
  const auto may_be_meant = [&](const ProtocolMapping& mapping) {
    return mapping.well_formed &&
           parse_security_protocol(mapping.protocol) != SecurityProtocol::kPlaintext &&
           (is_controller ? !parse_security_protocol(mapping.listener).has_value()
                          : absl::EqualsIgnoreCase(mapping.listener, "CONTROLLER"));
  };
  // A broker reports malformed entries with its own listeners.
  const auto malformed = std::ranges::find(mappings, false, &ProtocolMapping::well_formed);
  const auto unknown = std::ranges::find_if(mappings, [&](const ProtocolMapping& mapping) {
    return (is_controller || is_own(mapping)) && !parse_security_protocol(mapping.protocol);
  });
  const auto stray = std::ranges::find_if(mappings, may_be_meant);
  if (is_controller && malformed != mappings.end()) {
    reader.fail(kProtocolMapKey,
                absl::StrCat("\"", malformed->text, "\" is not of the form NAME:PROTOCOL"));
  } else if (std::ranges::any_of(mappings, contradicts)) {
    reader.fail(kProtocolMapKey, absl::StrCat(listener, " has two protocols. Remove one entry"));
  } else if (unknown != mappings.end()) {
    reader.fail(
        kProtocolMapKey,
        absl::StrCat(unknown->protocol, " is not PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL"));
  } else if (!known.has_value() && stray != mappings.end()) {
    reader.fail(kProtocolMapKey,
                absl::StrCat("the controller listener is named ", listener, ", so the entry for ",
                             stray->listener, " does not secure it. Add one for ", listener));
  } else if (is_controller) {
    check_controller_has_protocol(reader, listener);
  }
  return known.value_or(SecurityProtocol::kPlaintext);
}

// `named` is the listener that controller.listener.names stands for, and brokers connect to.
void check_same_protocol(ConfigReader& reader, const ControllerListener& opened,
                         const std::string& named) {
  const std::string protocol = listener_protocol(reader.text(kProtocolMapKey, ""), named);
  const SecurityProtocol meant =
      parse_security_protocol(protocol).value_or(SecurityProtocol::kPlaintext);
  if (meant == SecurityProtocol::kPlaintext || meant == opened.protocol) return;
  reader.fail("listeners", absl::StrCat("the controller listener ", named, " uses ", protocol,
                                        ", but ", opened.name, " does not. Name it ", named));
}

}  // namespace

bool is_config_key(std::string_view key) {
  const std::string_view name = without_listener_prefix(key);
  return name.starts_with("ssl.") || name == kPrincipalBuilderKey || key == kMetricsProtocolKey ||
         key == kMixedKey;
}

void check_config_keys(ConfigReader& reader, const std::vector<std::string>& tls_listeners) {
  const std::vector<std::string> known = tls_key_names();
  for (const auto& entry : reader.properties().entries()) {
    const std::string& key = entry.first;
    if (!is_config_key(key) || key == kMetricsProtocolKey || key == kMixedKey) continue;
    const std::string_view name = without_listener_prefix(key);
    const bool used = std::ranges::any_of(tls_listeners, [&](const std::string& listener) {
      return name == key || key.starts_with(listener_prefix(listener));
    });
    if (name == kPrincipalBuilderKey || name == "ssl.engine.factory.class") {
      if (reader.text(key, "").ends_with(".DefaultKafkaPrincipalBuilder")) continue;
      reader.fail(key, "Barnabas cannot load Java plugins. See ssl.principal.mapping.rules");
    } else if (std::ranges::find(kJavaOnlyKeys, name) != kJavaOnlyKeys.end()) {
      reader.warn(key, "has no effect: Barnabas uses OpenSSL, not Java's TLS");
    } else if (std::ranges::find(known, name) == known.end()) {
      const auto near = nearest_match(name, known);
      reader.fail_hidden(key, near.has_value()
                                  ? absl::StrCat("there is no such key; is ", *near, " meant?")
                                  : "there is no such key, and no similar one");
    } else if (!used && !restates_default(name, reader.text(key, ""))) {
      if (tls_listeners.empty()) {
        reader.fail_hidden(key,
                           "no listener uses SSL or SASL_SSL, so nothing is encrypted. Add one to "
                           "listeners, or remove this line");
      } else {
        reader.warn(key, "NOT ENFORCED: no listener of that name uses SSL or SASL_SSL");
      }
    }
  }
}

TlsSettings read_listener_settings(ConfigReader& reader, const std::string& listener,
                                   SecurityProtocol protocol) {
  TlsSettings settings;
  const std::string keystore_key = apply_group(reader, listener, kKeySources, settings);
  const std::string truststore_key = apply_group(reader, listener, kTrustSources, settings);
  for (const std::string& name : tls_key_names()) {
    if (std::ranges::count(kKeySources, name) + std::ranges::count(kTrustSources, name) > 0)
      continue;
    const std::string key = listener_key(reader, listener, name);
    if (key != kClientAuthKey || !uses_sasl(protocol)) apply_key(reader, key, settings);
  }
  fail_once(reader, listener_key(reader, listener, "ssl.principal.mapping.rules"),
            NameRules::parse(settings.principal_rules).status());
  fail_once(reader, listener_key(reader, listener, "ssl.node.mapping.rules"),
            NameRules::parse(settings.node_rules).status());
  if (settings.keystore.empty()) {
    reader.fail_whole(
        absl::StrCat("the listener ", listener,
                     " uses TLS and needs "
                     "ssl.keystore.location. `barnabas tls init` creates certificates"));
  }
  if (settings.truststore.empty() && settings.client_auth != ClientAuth::kNone) {
    reader.fail_whole(absl::StrCat("the listener ", listener,
                                   " verifies client certificates "
                                   "(ssl.client.auth) and needs ssl.truststore.location"));
  }
  fail_once(reader, keystore_key, load_credentials({.keystore = settings.keystore}).status());
  fail_once(reader, truststore_key, load_credentials({.truststore = settings.truststore}).status());
  if (!settings.crl_location.empty()) {
    fail_once(reader, listener_key(reader, listener, "ssl.crl.location"),
              load_credentials(settings).status());
  }
  return settings;
}

std::optional<TlsSettings> read_metrics_settings(ConfigReader& reader) {
  const auto protocol = parse_security_protocol(reader.text(MetricsTlsKeys::kMetricsProtocol));
  if (!protocol.has_value() || uses_sasl(*protocol)) {
    reader.fail(kMetricsProtocolKey, "must be PLAINTEXT or SSL");
  }
  if (protocol != SecurityProtocol::kSsl) return std::nullopt;
  return read_listener_settings(reader, kMetricsListener, SecurityProtocol::kSsl);
}

void check_controller_has_protocol(ConfigReader& reader, const std::string& listener) {
  if (parse_security_protocol(listener_protocol(reader.text(kProtocolMapKey, ""), listener)) ||
      reader.boolean(kMixedKey, false)) {
    return;
  }
  const std::string prefix = listener_prefix(listener);
  for (const auto& [key, entry] : reader.properties().entries()) {
    const bool is_own =
        key.starts_with(prefix) && (key.contains(".ssl.") || key.contains(".sasl."));
    // GSSAPI is Kafka's default.
    if (is_own || (key == "sasl.mechanism.controller.protocol" && !reader.text(key, "").empty() &&
                   !absl::EqualsIgnoreCase(reader.text(key, ""), "GSSAPI"))) {
      return reader.fail_hidden(
          key, absl::StrCat("the listener ", listener,
                            " would run in plaintext. Give it a protocol in ", kProtocolMapKey));
    }
  }
}

ControllerListener read_controller_listener(ConfigReader& reader, bool is_controller,
                                            const std::string& own_name) {
  std::vector<std::string> names = reader.list("controller.listener.names");
  names.resize(1, "CONTROLLER");
  ControllerListener listener{.name = own_name.empty() ? names[0] : own_name};
  const SecurityProtocol protocol = listener.protocol =
      mapped_protocol(reader, listener.name, is_controller);
  check_same_protocol(reader, listener, names[0]);
  listener.mixed =
      is_controller &&
      reader.boolean(kMixedKey, default_of<bool, ControllerTlsKeys::kMixedProtocols>());
  if (!is_controller && reader.has(kMixedKey)) {
    reader.warn(kMixedKey, "has no effect in a broker's file: set it in every controller's file");
  }
  listener.uses_tls = uses_tls(protocol);
  if (!listener.uses_tls && !listener.mixed) return listener;
  TlsSettings settings = read_listener_settings(reader, listener.name, protocol);
  if (settings.truststore.empty()) {
    reader.fail_whole(
        "nodes verify each other's certificates, so ssl.truststore.location is needed");
  }
  // Unless the file says otherwise, every caller must authenticate: by certificate, or by a login.
  const std::string auth_key = uses_sasl(protocol)
                                   ? listener_prefix(listener.name).append(kClientAuthKey)
                                   : listener_key(reader, listener.name, kClientAuthKey);
  if (!reader.has(auth_key)) {
    settings.client_auth = uses_sasl(protocol) ? ClientAuth::kRequested : ClientAuth::kRequired;
  }
  listener.settings = std::move(settings);
  return listener;
}

}  // namespace barnabas::tls
