#include "security/sasl/server_config.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <set>

#include "common/config/listener_keys.h"
#include "security/sasl/fetch_url.h"
#include "security/sasl/jaas.h"
#include "security/sasl/kerberos_rules.h"
#include "security/sasl/login_config.h"
#include "security/sasl/mechanism.h"
#include "security/sasl/messages.h"

namespace barnabas::sasl {
namespace {

constexpr const char* kJaasKey = ListenerSettings::kJaas.c_name();
constexpr const char* kJwksUrlKey = TokenSettings::jwks_url_row.c_name();
constexpr const char* kJwksCaKey = TokenSettings::jwks_ca_file_row.c_name();
constexpr char kHandlerKey[] = "sasl.server.callback.handler.class";

const std::vector<std::string>& effective_server_keys() {
  static const std::vector<std::string> kKeys = [] {
    std::vector<std::string> names = {kHandlerKey, kKerberosJaasKey};
    for (const ConfigKey& key : declared_keys<ListenerSettings, ServerSettings, TokenSettings,
                                              KerberosSettings, DelegationSettings>()) {
      names.emplace_back(key.name);
    }
    return names;
  }();
  return kKeys;
}

struct IgnoredKey {
  std::string_view prefix;
  const char* why;
};
constexpr char kNodesLogInOtherwise[] =
    "has no effect: nodes log in to each other with PLAIN or SCRAM";
constexpr IgnoredKey kIgnoredKeys[] = {
    {"delegation.token.expiry.check.interval.ms", "has no effect: a token ends when it expires"},
    {"sasl.client.callback.handler.class", kNodesLogInOtherwise},
    {"sasl.kerberos.kinit.cmd", kNodesLogInOtherwise},
    {"sasl.kerberos.min.time.before.relogin", kNodesLogInOtherwise},
    {"sasl.kerberos.ticket.renew.", kNodesLogInOtherwise},
    {"sasl.login.", kNodesLogInOtherwise},
    {"sasl.mechanism.", kNodesLogInOtherwise},
    {"sasl.oauthbearer.allow.unverified.audience",
     "has no effect: a token's audience is always compared with "
     "sasl.oauthbearer.expected.audience"},
    {"sasl.oauthbearer.allow.unverified.issuer",
     "has no effect: a token's issuer is checked whenever sasl.oauthbearer.expected.issuer is set"},
    {"sasl.oauthbearer.assertion.", kNodesLogInOtherwise},
    {"sasl.oauthbearer.client.", kNodesLogInOtherwise},
    {"sasl.oauthbearer.header.urlencode", kNodesLogInOtherwise},
    {"sasl.oauthbearer.jwt.retriever.class", kNodesLogInOtherwise},
    {"sasl.oauthbearer.token.endpoint.url", kNodesLogInOtherwise},
    {"sasl.oauthbearer.jwks.endpoint.retry.",
     "has no effect: a failed read is repeated every 10 s"},
    {"sasl.oauthbearer.scope", "has no effect: ACLs, not scopes, decide what a user may do"},
};

std::string mechanism_prefix(Mechanism mechanism) {
  return absl::AsciiStrToLower(name_of(mechanism)) + ".";
}

// The key without its listener and mechanism.
std::string_view base_key(std::string_view key) {
  const std::string_view rest = without_listener_prefix(key);
  if (rest.size() == key.size()) return key;
  for (Mechanism mechanism : kMechanisms) {
    const std::string prefix = mechanism_prefix(mechanism);
    if (rest.starts_with(prefix)) return rest.substr(prefix.size());
  }
  return rest;
}

class ServerReader {
 public:
  explicit ServerReader(ConfigReader& reader) : reader_(reader) {}

  template <class Settings>
  void read_all(Settings& out) {
    for (const DeclaredSetting& setting : declared_settings(out)) {
      reader_.read(setting, use(std::string(setting.key.name)));
    }
  }

  ListenerSettings read_listener(const std::string& name) {
    listener_ = name;
    ListenerSettings out;
    const ConfigKey& row = ListenerSettings::kEnabledMechanisms;
    const std::string key = use(listener_key(reader_, name, row.name));
    for (const std::string& text : split_setting_list(reader_.text(key, row.default_value))) {
      const absl::StatusOr<Mechanism> mechanism = parse_mechanism(absl::AsciiStrToUpper(text));
      if (!mechanism.ok()) {
        fail(key, std::string(mechanism.status().message()));
      } else if (std::count(out.mechanisms.begin(), out.mechanisms.end(), *mechanism) == 0) {
        out.mechanisms.push_back(*mechanism);
      }
    }
    if (reader_.has(key) && reader_.list(key).empty()) fail(key, "name at least one mechanism");
    for (Mechanism mechanism : out.mechanisms) {
      mechanism == Mechanism::kGssapi ? read_kerberos(key, out.kerberos)
                                      : read_jaas(mechanism, out);
      check_handler(mechanism);
      const Duration limit = read_max_session(mechanism);
      if (limit > Duration::zero()) out.max_session[mechanism] = limit;
      if (mechanism != Mechanism::kOAuthBearer) continue;
      out.tokens = read_tokens();
      if (out.tokens.jwks_url.empty()) {
        fail(key, absl::StrCat("OAUTHBEARER needs ", kJwksUrlKey,
                               ", a file: or https: URL with the keys that sign the tokens. "
                               "Unsigned tokens are not supported"));
      }
    }
    return out;
  }

  ListenerSettings read_header_only() {
    ListenerSettings out;
    read_jaas(Mechanism::kPlain, out);
    if (reader_.has(kJwksUrlKey)) out.tokens = read_tokens();
    return out;
  }

  void report_other_keys(const std::string& logs_in_at) {
    for (const auto& [key, entry] : reader_.properties().entries()) {
      if (!logs_in_at.empty() &&
          (key == kJaasKey || key.starts_with(listener_prefix(logs_in_at)))) {
        continue;
      }
      if (is_server_key(key) && !used_.contains(key)) report_other_key(key);
    }
  }

 private:
  std::string use(std::string key) { return *used_.insert(std::move(key)).first; }

  std::string find(Mechanism mechanism, std::string_view name) {
    const std::string key(name);
    if (listener_.empty()) return use(key);
    const std::string own = listener_prefix(listener_) + mechanism_prefix(mechanism) + key;
    return use(reader_.has(own) ? own : listener_key(reader_, listener_, key));
  }

  // Several listeners may read one key, and its error is reported once.
  void fail(const std::string& key, const std::string& why) {
    if (failed_.insert(key).second) reader_.fail_hidden(key, why);
  }

  Duration read_max_session(Mechanism mechanism) {
    const ConfigKey& row = ListenerSettings::kMaxReauth;
    Duration limit = default_of<Duration, ListenerSettings::kMaxReauth>();
    reader_.read({row, &limit}, find(mechanism, row.name));
    return std::min<Duration>(limit, std::chrono::milliseconds(10 * kYearInMs));
  }

  void read_jaas(Mechanism mechanism, ListenerSettings& out) {
    const std::string key = find(mechanism, kJaasKey);
    if (!reader_.has(key)) return;
    const absl::StatusOr<JaasEntry> entry = parse_jaas(reader_.text(key, ""));
    if (!entry.ok()) return fail(key, std::string(entry.status().message()));
    if (entry->module != module_of(mechanism)) {
      // A line without the mechanism's prefix may be meant for another mechanism.
      if (without_listener_prefix(key) == kJaasKey) return;
      return fail(key, absl::StrCat(name_of(mechanism), " needs ", class_of(module_of(mechanism))));
    }
    for (const auto& [name, value] : entry->options) {
      if (name.starts_with("ssl.")) {
        fail(key, absl::StrCat("ssl.* options are not read here. Set ", kJwksCaKey));
      }
      if (mechanism != Mechanism::kPlain || !name.starts_with("user_")) continue;
      if (!check_user_name(name.substr(5)).ok() || value.empty()) {
        fail(key, "a user_NAME option has an invalid name or an empty password");
      }
      out.plain_users[name.substr(5)] = value;
    }
  }

  void read_kerberos(const std::string& mechanisms_key, KerberosSettings& out) {
    constexpr Mechanism kGssapi = Mechanism::kGssapi;
    const bool has_own_line = reader_.has(jaas_key(listener_, kGssapi));
    const std::string key = !has_own_line && reader_.has(kKerberosJaasKey)
                                ? use(kKerberosJaasKey)
                                : find(kGssapi, kJaasKey);
    const absl::StatusOr<JaasEntry> entry = parse_jaas(reader_.text(key, ""));
    if (reader_.has(key) && !entry.ok()) return fail(key, std::string(entry.status().message()));
    if (!entry.ok() || entry->module != LoginModule::kKerberos || entry->option("keyTab").empty() ||
        entry->option("principal").empty()) {
      return fail(reader_.has(key) && has_own_line ? key : mechanisms_key,
                  absl::StrCat("GSSAPI needs ", jaas_key(listener_, kGssapi), "=",
                               class_of(LoginModule::kKerberos),
                               R"( required keyTab="FILE" principal="kafka/HOST@REALM";)"));
    }
    out.keytab = entry->option("keyTab");
    out.principal = entry->option("principal") == "*" ? "" : entry->option("principal");
    const std::string service_key = find(kGssapi, KerberosSettings::kServiceName.name);
    const std::string service = reader_.text(service_key, "");
    if (!service.empty() && !out.principal.empty() && !out.principal.starts_with(service + "/")) {
      fail(service_key, absl::StrCat("the principal ", out.principal, " is not of this service"));
    }
    const std::string rules_key = find(kGssapi, KerberosSettings::name_rules_row.name);
    out.name_rules = reader_.text(rules_key, out.name_rules);
    if (const auto rules = KerberosRules::parse(out.name_rules); !rules.ok()) {
      fail(rules_key, std::string(rules.status().message()));
    }
  }

  void check_handler(Mechanism mechanism) {
    const std::string key = find(mechanism, kHandlerKey);
    const std::string name = reader_.text(key, "");
    const bool built_in = name.starts_with("org.apache.kafka.common.security.") &&
                          (name.ends_with(".OAuthBearerValidatorCallbackHandler") ||
                           name.ends_with(".PlainServerCallbackHandler") ||
                           name.ends_with(".ScramServerCallbackHandler"));
    if (name.empty() || built_in) return;
    fail(key,
         "Java classes cannot be loaded, and unsigned tokens are not supported. Remove the line to "
         "use the built-in check");
  }

  TokenSettings read_tokens() {
    const auto key = [this](std::string_view name) { return find(Mechanism::kOAuthBearer, name); };
    TokenSettings out;
    for (const DeclaredSetting& setting : declared_settings(out)) {
      reader_.read(setting, key(setting.key.name));
    }
    if (out.jwks_url.empty()) return out;
    if (const std::string any_issuer = key("sasl.oauthbearer.allow.unverified.issuer");
        out.issuer.empty() && reader_.has(any_issuer) &&
        !absl::EqualsIgnoreCase(reader_.text(any_issuer, ""), "true")) {
      fail(any_issuer, "needs sasl.oauthbearer.expected.issuer");
    }
    if (const absl::Status status = check_url(out.jwks_url); !status.ok()) {
      fail(key(kJwksUrlKey), std::string(status.message()));
    } else if (is_unencrypted_remote_url(out.jwks_url) &&
               !absl::EqualsIgnoreCase(reader_.text("allow.insecure.listener", ""), "true")) {
      fail(key(kJwksUrlKey),
           "over http:, an attacker on the network can replace the keys and log in as any user. "
           "Use https:, or set allow.insecure.listener=true");
    }
    return out;
  }

  void report_other_key(const std::string& key) {
    if (key == kBrokerMechanismKey || key == kControllerMechanismKey) return;  // login_config.h
    const std::string base(base_key(key));
    if (base == "sasl.oauthbearer.jwt.validator.class") {
      return fail(key, "Java classes cannot be loaded. Remove the line to use the built-in check");
    }
    for (const IgnoredKey& ignored : kIgnoredKeys) {
      if (base.starts_with(ignored.prefix)) return reader_.warn(key, ignored.why);
    }
    const std::vector<std::string>& known = effective_server_keys();
    if (std::find(known.begin(), known.end(), base) != known.end()) {
      return reader_.warn(key,
                          "has no effect: no SASL listener uses it. Check the listener's name, its "
                          "protocol and sasl.enabled.mechanisms");
    }
    const auto near = nearest_match(base, known);
    fail(key, near.has_value() ? absl::StrCat("there is no such key; is ", *near, " meant?")
                               : "there is no such key");
  }

  ConfigReader& reader_;
  std::string listener_;
  std::set<std::string> used_;
  std::set<std::string> failed_;
};

}  // namespace

std::string jaas_key(const std::string& listener, Mechanism mechanism) {
  return listener_prefix(listener) + mechanism_prefix(mechanism) + kJaasKey;
}

bool is_server_key(std::string_view key) {
  const std::string_view base = base_key(key);
  return base.starts_with("sasl.") || base.starts_with("gssapi.") ||
         base.starts_with("delegation.token.") ||
         std::ranges::count(effective_server_keys(), base) > 0;
}

ServerSettings read_server_settings(ConfigReader& reader, const std::vector<std::string>& listeners,
                                    bool reads_header, const std::string& logs_in_at) {
  ServerReader server(reader);
  ServerSettings out;
  if (reads_header || !listeners.empty()) server.read_all(out);
  // Only brokers use these. A controller may share its file with one.
  server.read_all(out.delegation);
  if (reads_header && listeners.empty()) out.header = server.read_header_only();
  for (const std::string& name : listeners) {
    const ListenerSettings& listener = out.listeners[name] = server.read_listener(name);
    out.header.plain_users.insert(listener.plain_users.begin(), listener.plain_users.end());
    if (out.header.tokens.jwks_url.empty()) out.header.tokens = listener.tokens;
  }
  server.report_other_keys(logs_in_at);
  return out;
}

}  // namespace barnabas::sasl
