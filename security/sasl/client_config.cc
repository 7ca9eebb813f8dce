#include "security/sasl/client_config.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>
#include <absl/strings/str_split.h>
#include <absl/strings/strip.h>

#include <algorithm>

#include "common/mutex.h"
#include "common/status.h"
#include "security/sasl/fetch_url.h"
#include "security/sasl/jaas.h"
#include "security/sasl/jwt.h"
#include "security/sasl/mechanism.h"
#include "security/sasl/messages.h"

namespace barnabas::sasl {
namespace {

using ClientProperties = std::map<std::string, std::string>;

constexpr char kTokenUrlKey[] = "sasl.oauthbearer.token.endpoint.url";

// The value of the first key that is set.
std::string first_value(const ClientProperties& properties, std::initializer_list<const char*> keys,
                        const std::string& otherwise = "") {
  for (const char* key : keys) {
    if (const auto found = properties.find(key); found != properties.end()) return found->second;
  }
  return otherwise;
}

absl::Status check_login_classes(const ClientProperties& properties) {
  for (const auto& [key, value] : properties) {
    if (!is_client_key(key) || !key.ends_with(".class")) continue;
    const bool built_in = value.empty() || value.ends_with(".OAuthBearerLoginCallbackHandler") ||
                          value.ends_with(".FileJwtRetriever") ||
                          value.ends_with(".ClientCredentialsJwtRetriever") ||
                          value.ends_with(".DefaultJwtRetriever");
    if (!built_in) return absl::InvalidArgumentError(key + ": Java classes cannot be loaded");
  }
  return absl::OkStatus();
}

// Java has them in the JAAS line, and librdkafka in a list. RFC 7628 limits their characters.
absl::StatusOr<std::map<std::string, std::string>> read_extensions(
    const ClientProperties& properties, const JaasEntry& jaas) {
  std::map<std::string, std::string> out;
  const std::string list = first_value(properties, {"sasl.oauthbearer.extensions"});
  for (const absl::string_view item : absl::StrSplit(list, ',', absl::SkipWhitespace())) {
    const std::pair<std::string, std::string> pair =
        absl::StrSplit(absl::StripAsciiWhitespace(item), absl::MaxSplits('=', 1));
    out.insert(pair);
  }
  for (const auto& [option, value] : jaas.options) {
    absl::string_view name = option;
    if (absl::ConsumePrefix(&name, "extension_")) out[std::string(name)] = value;
  }
  for (const auto& [name, value] : out) {
    if (name.empty() || name == "auth" || !std::ranges::all_of(name, absl::ascii_isalpha) ||
        !std::ranges::all_of(value, absl::ascii_isprint)) {
      return absl::InvalidArgumentError(
          "a SASL extension needs a name of letters, other than auth, and a value in ASCII");
    }
  }
  return out;
}

absl::StatusOr<TokenSource> read_token_source(const ClientProperties& properties,
                                              const JaasEntry& jaas) {
  TokenSource out;
  out.url = first_value(properties, {kTokenUrlKey});
  out.client_id = first_value(
      properties, {"sasl.oauthbearer.client.credentials.client.id", "sasl.oauthbearer.client.id"},
      jaas.option("clientId"));
  out.client_secret = first_value(
      properties,
      {"sasl.oauthbearer.client.credentials.client.secret", "sasl.oauthbearer.client.secret"},
      jaas.option("clientSecret"));
  out.scope = first_value(properties, {"sasl.oauthbearer.scope"}, jaas.option("scope"));
  out.encodes_header = absl::EqualsIgnoreCase(
      first_value(properties, {"sasl.oauthbearer.header.urlencode"}), "true");
  for (const auto& [name, value] : jaas.options) {
    if (!name.starts_with("ssl.key") && !name.starts_with("ssl.truststore.")) continue;
    const absl::Status status = apply_tls_setting(name, value, out.tls);
    if (!absl::IsNotFound(status)) RETURN_IF_ERROR(annotate(status, "sasl.jaas.config: " + name));
  }
  out.tls.truststore.location = first_value(
      properties, {"sasl.oauthbearer.token.endpoint.ca.location"}, out.tls.truststore.location);
  ASSIGN_OR_RETURN(out.extensions, read_extensions(properties, jaas));
  if (out.url.empty()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "OAUTHBEARER needs ", kTokenUrlKey, ": a token endpoint, or a file: URL of a token"));
  }
  RETURN_IF_ERROR(annotate(check_url(out.url), kTokenUrlKey));
  if (!is_file_url(out.url) && (out.client_id.empty() || out.client_secret.empty())) {
    return absl::InvalidArgumentError(
        "a token endpoint needs sasl.oauthbearer.client.credentials.client.id and "
        "sasl.oauthbearer.client.credentials.client.secret");
  }
  return out;
}

std::string form_encode(const std::string& text) {
  std::string out;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    const bool is_plain = absl::ascii_isalnum(byte) || c == '-' || c == '_' || c == '.' || c == '*';
    out += is_plain ? std::string(1, c) : absl::StrFormat("%%%02X", byte);
  }
  return out;
}

std::string basic_header(const std::string& user, const std::string& password) {
  return "Basic " + absl::Base64Escape(user + ":" + password);
}

absl::StatusOr<std::string> fetch_token(const TokenSource& source) {
  FetchOptions options{.tls = source.tls, .form = "grant_type=client_credentials"};
  options.authorization =
      source.encodes_header
          ? basic_header(form_encode(source.client_id), form_encode(source.client_secret))
          : basic_header(source.client_id, source.client_secret);
  if (!source.scope.empty()) options.form += "&scope=" + form_encode(source.scope);
  ASSIGN_OR_RETURN(std::string token, fetch_url(source.url, options));
  if (!is_file_url(source.url)) {
    ASSIGN_OR_RETURN(token, parse_token_response(token));
  }
  absl::StripAsciiWhitespace(&token);
  if (token.empty() || token.size() > kMaxTokenBytes ||
      !std::all_of(token.begin(), token.end(), absl::ascii_isgraph)) {
    return absl::InvalidArgumentError(source.url + " does not hold one token of up to 16 KiB");
  }
  return token;
}

// One command opens several connections, which should not ask the endpoint once each.
absl::StatusOr<std::string> recent_token(const TokenSource& source) {
  constexpr Duration kReuseFor = std::chrono::seconds(2);
  struct Recent {
    Mutex mutex;
    std::string source;
    std::string token;
    Instant until{};
  };
  if (is_file_url(source.url)) return fetch_token(source);
  static Recent& recent = *new Recent();
  const std::string name = absl::StrCat(source.url, " ", source.client_id, " ", source.scope);
  const MutexLock lock(recent.mutex);
  if (recent.source != name || system_clock().now() >= recent.until) {
    ASSIGN_OR_RETURN(recent.token, fetch_token(source));
    recent.source = name;
    recent.until = system_clock().now() + kReuseFor;
  }
  return recent.token;
}

KerberosSettings read_kerberos_client(const ClientProperties& properties, const JaasEntry& jaas) {
  KerberosSettings out;
  const bool uses_keytab = absl::EqualsIgnoreCase(jaas.option("useKeyTab"), "true");
  out.keytab =
      first_value(properties, {"sasl.kerberos.keytab"}, uses_keytab ? jaas.option("keyTab") : "");
  out.principal = first_value(properties, {"sasl.kerberos.principal"}, jaas.option("principal"));
  out.ticket_cache = jaas.option("ticketCache");
  const std::string service =
      first_value(properties, {"sasl.kerberos.service.name"}, jaas.option("serviceName"));
  if (!service.empty()) out.service = service;
  return out;
}

}  // namespace

absl::StatusOr<ClientSettings> read_client_settings(const ClientProperties& properties) {
  // Before the classes: such a file always names some, and removing them would not help.
  if (absl::StrContains(
          absl::AsciiStrToUpper(first_value(properties, {"sasl.mechanism", "sasl.mechanisms"})),
          "AWS_MSK_IAM")) {
    return absl::InvalidArgumentError(
        "sasl.mechanism: AWS_MSK_IAM, the IAM login of Amazon MSK, is not supported. Enable SCRAM "
        "or mutual TLS on the MSK cluster, and use that. MSK Serverless has only IAM logins: copy "
        "from it with MirrorMaker 2");
  }
  RETURN_IF_ERROR(check_login_classes(properties));
  JaasEntry jaas;
  const std::string jaas_text = first_value(properties, {"sasl.jaas.config"});
  if (!jaas_text.empty()) {
    absl::StatusOr<JaasEntry> parsed = parse_jaas(jaas_text);
    if (!parsed.ok()) return annotate(parsed.status(), "sasl.jaas.config");
    jaas = *std::move(parsed);
  }
  // GSSAPI is the default of Kafka's clients, so their files for Kerberos often do not name it.
  const bool names_kerberos =
      jaas.module == LoginModule::kKerberos || properties.contains("sasl.kerberos.service.name");
  const std::string name = absl::AsciiStrToUpper(absl::StripAsciiWhitespace(first_value(
      properties, {"sasl.mechanism", "sasl.mechanisms"}, names_kerberos ? "GSSAPI" : "")));
  if (name.empty()) {
    return absl::InvalidArgumentError(
        "sasl.mechanism is missing: set PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER or "
        "GSSAPI");
  }
  const absl::StatusOr<Mechanism> mechanism = parse_mechanism(name);
  if (!mechanism.ok()) return annotate(mechanism.status(), "sasl.mechanism");

  ClientSettings out{.mechanism = *mechanism};
  if (*mechanism == Mechanism::kOAuthBearer) {
    ASSIGN_OR_RETURN(out.token, read_token_source(properties, jaas));
    return out;
  }
  if (*mechanism == Mechanism::kGssapi) {
    out.kerberos = read_kerberos_client(properties, jaas);
    return out;
  }
  out.is_delegation_token = absl::EqualsIgnoreCase(jaas.option("tokenauth"), "true");
  if (out.is_delegation_token && !hash_of(*mechanism).has_value()) {
    return absl::InvalidArgumentError("a delegation token (tokenauth) needs a SCRAM mechanism");
  }
  out.username = first_value(properties, {"sasl.username"}, jaas.option("username"));
  out.password = first_value(properties, {"sasl.password"}, jaas.option("password"));
  if (out.username.empty() || out.password.empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat(name,
                     " needs a user name and a password: set sasl.jaas.config, or "
                     "sasl.username and sasl.password"));
  }
  return out;
}

absl::StatusOr<std::string> client_secret(const ClientSettings& settings) {
  if (settings.mechanism != Mechanism::kOAuthBearer) return settings.password;
  absl::StatusOr<std::string> token = recent_token(settings.token);
  if (!token.ok()) return annotate(token.status(), "cannot get an OAuth token");
  return token;
}

absl::StatusOr<std::string> authorization_header(const ClientSettings& settings) {
  if (!has_header(settings)) {
    return absl::FailedPreconditionError(
        "Kerberos and delegation tokens work only on the brokers' Kafka listeners");
  }
  ASSIGN_OR_RETURN(const std::string secret, client_secret(settings));
  if (settings.mechanism == Mechanism::kOAuthBearer) return "Bearer " + secret;
  if (settings.username.find(':') != std::string::npos) {
    return absl::InvalidArgumentError("a user name with \":\" cannot be used for gRPC or HTTP");
  }
  return basic_header(settings.username, secret);
}

}  // namespace barnabas::sasl
