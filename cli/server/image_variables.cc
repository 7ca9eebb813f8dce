#include "cli/server/image_variables.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>
#include <absl/strings/strip.h>

#include <algorithm>
#include <filesystem>
#include <string_view>
#include <vector>

#include "cli/server/format_arguments.h"
#include "cli/server/jaas_file.h"
#include "common/config/listener_keys.h"
#include "common/config/service_variables.h"
#include "common/config/text_file.h"
#include "security/sasl/jaas.h"
#include "security/sasl/login_config.h"
#include "security/sasl/mechanism.h"
#include "security/sasl/messages.h"
#include "security/sasl/server_config.h"

namespace barnabas::cli::server {
namespace {

constexpr char kInterBrokerVariables[] = "KAFKA_INTER_BROKER_";
constexpr char kBitnamiJaasFile[] = "/bitnami/kafka/config/kafka_jaas.conf";
constexpr std::string_view kBitnamiPrefix = "KAFKA_CFG_";

// The images' scripts read these. An entry that ends in _ is a prefix.
constexpr std::string_view kScriptVariables[] = {"KAFKA_CERTIFICATE_PASSWORD",
                                                 "KAFKA_CLIENT_LISTENER_NAME",
                                                 "KAFKA_CLIENT_PASSWORDS",
                                                 "KAFKA_CLIENT_SASL_MECHANISM",
                                                 "KAFKA_CLIENT_USERS",
                                                 "KAFKA_CLUSTER_ID",
                                                 "KAFKA_CONTROLLER_PASSWORD",
                                                 "KAFKA_CONTROLLER_USER",
                                                 "KAFKA_ENABLE_KRAFT",
                                                 "KAFKA_INTER_BROKER_PASSWORD",
                                                 "KAFKA_INTER_BROKER_USER",
                                                 "KAFKA_KRAFT_",
                                                 "KAFKA_SSL_KEYSTORE_CREDENTIALS",
                                                 "KAFKA_SSL_KEYSTORE_FILENAME",
                                                 "KAFKA_SSL_KEY_CREDENTIALS",
                                                 "KAFKA_SSL_TRUSTSTORE_CREDENTIALS",
                                                 "KAFKA_SSL_TRUSTSTORE_FILENAME",
                                                 "KAFKA_TLS_"};

bool is_script_variable(const std::string& name) {
  return std::ranges::any_of(kScriptVariables, [&](std::string_view known) {
    return known.ends_with('_') ? name.starts_with(known) : name == known;
  });
}

std::string bitnami_key(const std::string& name) {
  const std::string dotted =
      absl::StrReplaceAll(absl::AsciiStrToLower(name.substr(kBitnamiPrefix.size())), {{"_", "."}});
  return absl::StrReplaceAll(dotted, {{"name.sasl.ssl.", "name.sasl_ssl."},
                                      {"name.sasl.plaintext.", "name.sasl_plaintext."}});
}

// A listener at which the settings let this node log in.
struct LoginPlace {
  std::string listener;
  sasl::Mechanism mechanism;
  std::string variables;  // the prefix of Bitnami's USER and PASSWORD
};

std::vector<LoginPlace> login_places(const NodeSettings& settings) {
  const ConfigReader reader(settings.properties);
  std::vector<LoginPlace> out;
  const auto add = [&](const char* key, const std::string& listener, const char* variables) {
    const auto mechanism = sasl::read_login_mechanism(reader, key);
    if (mechanism.ok() && !listener.empty()) out.push_back({listener, *mechanism, variables});
  };
  add(sasl::kBrokerMechanismKey,
      reader.text("inter.broker.listener.name", reader.text("security.inter.broker.protocol", "")),
      kInterBrokerVariables);
  const std::vector<std::string> controllers = reader.list("controller.listener.names");
  add(sasl::kControllerMechanismKey, controllers.empty() ? "" : controllers[0],
      "KAFKA_CONTROLLER_");
  return out;
}

void add_variable_error(NodeSettings& settings, const std::string& name, const std::string& why) {
  settings.findings.push_back({0, "", absl::StrCat("environment: ", name, ": ", why)});
}

// Reports a file that cannot be read.
std::string read_named_file(NodeSettings& settings, const std::string& variable,
                            const std::string& path, Comments comments = {}) {
  std::vector<ConfigFinding> findings;
  const auto text = decode_text(read_whole_file(path, findings), path, comments);
  if (!findings.empty()) add_variable_error(settings, variable, findings[0].text);
  if (!text.ok()) add_variable_error(settings, variable, std::string(text.status().message()));
  return text.value_or("");
}

}  // namespace

ImageVariables::ImageVariables(const Sources& sources) : sources_(sources) {
  for (const std::string& variable : without_service_variables(sources.environment)) {
    const size_t sign = variable.find('=');
    if (sign != std::string::npos) variables_[variable.substr(0, sign)] = variable.substr(sign + 1);
  }
}

std::string ImageVariables::get(const std::string& name) const {
  const auto found = variables_.find(name);
  return found == variables_.end() ? "" : std::string(absl::StripAsciiWhitespace(found->second));
}

void ImageVariables::add_settings(NodeSettings& settings) const {
  std::vector<std::string> plain;
  for (const auto& [name, value] : variables_) {
    if (name.starts_with(kBitnamiPrefix) || is_script_variable(name)) continue;
    plain.push_back(absl::StrCat(name, "=", value));
  }
  for (std::string& remark : settings.properties.take_environment(plain)) {
    settings.findings.push_back({0, "", std::move(remark), false});
  }
  for (const auto& [name, value] : variables_) {
    if (!name.starts_with(kBitnamiPrefix) || get(name).empty()) continue;
    const std::string key = bitnami_key(name);
    const std::string shown = absl::StrCat(name, "=", is_secret(key) ? "[hidden]" : value);
    settings.properties.put(key, {value_of_variable(key, value), 0, shown, "environment"});
  }
}

void ImageVariables::add_default(NodeSettings& settings, const std::string& key,
                                 const std::string& name) const {
  if (!get(name).empty()) settings.set_default(key, get(name), name);
}

void ImageVariables::add_defaults(NodeSettings& settings) const {
  add_format_arguments(get(kFormatArgumentsVariable), settings);
  // Beside a complete file, these are more likely left over from a shell session.
  const Properties::Entry* const roles = settings.properties.find("process.roles");
  if (sources_.file.empty() || (roles != nullptr && roles->origin == "environment")) {
    for (const char* name : {"CLUSTER_ID", "KAFKA_KRAFT_CLUSTER_ID", "KAFKA_CLUSTER_ID"}) {
      add_default(settings, kClusterIdKey, name);
    }
  }
  const std::string plaintext = absl::AsciiStrToLower(get("ALLOW_PLAINTEXT_LISTENER"));
  if (plaintext == "yes" || plaintext == "true" || plaintext == "1") {
    settings.set_default("allow.insecure.listener", "true", "ALLOW_PLAINTEXT_LISTENER");
  }
  if (any_listener_uses(settings.properties, "SSL")) {
    add_secret_files(settings);
    add_bitnami_tls(settings);
  }
  add_bitnami_users(settings);
  if (!any_listener_uses(settings.properties, "SASL")) return;
  settings.kerberos_config = java_property("java.security.krb5.conf");
  add_jaas_file(settings);
  add_bitnami_logins(settings);
}

// Apache and Confluent name files in /etc/kafka/secrets.
void ImageVariables::add_secret_files(NodeSettings& settings) const {
  const auto path = [&](const char* name) {
    return (std::filesystem::path(sources_.root + "/etc/kafka/secrets") / get(name)).string();
  };
  for (const auto& [key, name] :
       {std::pair("ssl.keystore.location", "KAFKA_SSL_KEYSTORE_FILENAME"),
        std::pair("ssl.truststore.location", "KAFKA_SSL_TRUSTSTORE_FILENAME")}) {
    if (!get(name).empty()) settings.set_default(key, path(name), name);
  }
  for (const auto& [key, name] :
       {std::pair("ssl.keystore.password", "KAFKA_SSL_KEYSTORE_CREDENTIALS"),
        std::pair("ssl.key.password", "KAFKA_SSL_KEY_CREDENTIALS"),
        std::pair("ssl.truststore.password", "KAFKA_SSL_TRUSTSTORE_CREDENTIALS")}) {
    if (get(name).empty()) continue;
    const std::string text = read_named_file(settings, name, path(name));
    settings.set_default(key, text.substr(0, text.find('\n')), name);
  }
}

// Bitnami's files have fixed names, and its image requires client certificates by default.
void ImageVariables::add_bitnami_tls(NodeSettings& settings) const {
  const bool pem = absl::EqualsIgnoreCase(get("KAFKA_TLS_TYPE"), "PEM");
  const std::string suffix = pem ? "pem" : "jks";
  add_default(settings, "ssl.truststore.location", "KAFKA_TLS_TRUSTSTORE_FILE");
  add_default(settings, "ssl.client.auth", "KAFKA_TLS_CLIENT_AUTH");
  for (const char* key : {"ssl.key.password", "ssl.keystore.password", "ssl.truststore.password"}) {
    add_default(settings, key, "KAFKA_CERTIFICATE_PASSWORD");
  }
  for (const auto& [name, value] : variables_) {
    absl::string_view listener = name;
    if (absl::ConsumePrefix(&listener, "KAFKA_TLS_") &&
        absl::ConsumeSuffix(&listener, "_CLIENT_AUTH")) {
      add_default(settings, listener_prefix(std::string(listener)) + "ssl.client.auth", name);
    }
  }
  for (const char* prefix : {"/opt", ""}) {
    const std::string stem =
        absl::StrCat(sources_.root, prefix, "/bitnami/kafka/config/certs/kafka.");
    const std::string keystore = absl::StrCat(stem, "keystore.", suffix);
    std::error_code error;
    if (settings.has("ssl.keystore.location") || !std::filesystem::exists(keystore, error))
      continue;
    settings.set_default("ssl.keystore.location", keystore);
    if (pem) settings.set_default("ssl.keystore.key.location", stem + "keystore.key");
    settings.set_default("ssl.truststore.location", absl::StrCat(stem, "truststore.", suffix));
    settings.set_default("ssl.client.auth", "required");
  }
}

void ImageVariables::add_bitnami_users(NodeSettings& settings) const {
  const auto items = [&](const char* name) -> std::vector<std::string> {
    return absl::StrSplit(get(name), absl::ByAnyChar(",; "), absl::SkipEmpty());
  };
  const std::vector<std::string> names = items("KAFKA_CLIENT_USERS");
  const std::vector<std::string> passwords = items("KAFKA_CLIENT_PASSWORDS");
  if (names.size() != passwords.size()) {
    return add_variable_error(settings, "KAFKA_CLIENT_PASSWORDS",
                              "give one password for each name in KAFKA_CLIENT_USERS");
  }
  sasl::JaasEntry plain;
  for (size_t i = 0; i < names.size(); ++i) {
    if (const absl::Status name = sasl::check_user_name(names[i]); !name.ok()) {
      return add_variable_error(settings, "KAFKA_CLIENT_USERS", std::string(name.message()));
    }
    settings.users.emplace_back(names[i], passwords[i]);
    plain.options["user_" + names[i]] = passwords[i];
  }
  if (names.empty() || !any_listener_uses(settings.properties, "SASL")) return;
  settings.set_default("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512");
  settings.set_default("sasl.jaas.config", sasl::format_jaas(plain), "KAFKA_CLIENT_USERS");
}

void ImageVariables::add_bitnami_logins(NodeSettings& settings) const {
  for (const auto& [listener, mechanism, variables] : login_places(settings)) {
    const std::string user = get(variables + "USER");
    const std::string password = get(variables + "PASSWORD");
    if (user.empty() || password.empty()) continue;
    if (const absl::Status name = sasl::check_user_name(user); !name.ok()) {
      return add_variable_error(settings, variables + "USER", std::string(name.message()));
    }
    sasl::JaasEntry entry{sasl::module_of(mechanism), {}};
    // A controller accepts its own login anyway. Brokers need theirs among the listener's users.
    if (variables == kInterBrokerVariables) {
      const std::string key =
          listener_key(ConfigReader(settings.properties), listener, "sasl.jaas.config");
      const sasl::JaasEntry replaced = sasl::parse_jaas(settings.text(key)).value_or(entry);
      if (mechanism == sasl::Mechanism::kPlain && replaced.module == entry.module) entry = replaced;
      // The first user in a JAAS line would lock the stored users out.
      if (std::ranges::any_of(entry.options,
                              [](const auto& one) { return one.first.starts_with("user_"); })) {
        entry.options.emplace("user_" + user, password);
      }
      if (std::ranges::count(settings.users, user, &Pairs::value_type::first) == 0) {
        settings.users.emplace_back(user, password);
      }
    }
    entry.options.insert({{"username", user}, {"password", password}});
    settings.set_default("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512");
    settings.set_default(sasl::jaas_key(listener, mechanism), sasl::format_jaas(entry),
                         variables + "USER");
  }
}

std::string ImageVariables::java_property(const std::string& name) const {
  std::string value;
  const std::string options = get("KAFKA_OPTS");
  for (absl::string_view word : absl::StrSplit(options, absl::ByAnyChar(" \t\r\n"))) {
    if (absl::ConsumePrefix(&word, absl::StrCat("-D", name, "="))) value = std::string(word);
  }
  return value;
}

void ImageVariables::add_jaas_file(NodeSettings& settings) const {
  std::string path = java_property("java.security.auth.login.config");
  // Bitnami's image copies a mounted file to this path, or else writes it from its variables.
  std::error_code error;
  const auto is_absent = [&] { return !std::filesystem::exists(path, error) && !error; };
  if (path == absl::StrCat(sources_.root, "/opt", kBitnamiJaasFile) && is_absent()) {
    path = sources_.root + kBitnamiJaasFile;
    if (is_absent()) return;
  }
  if (path.empty()) return;
  const absl::StatusOr<Pairs> lines =
      parse_jaas_file(read_named_file(settings, "KAFKA_OPTS", path, kSlashComments));
  if (!lines.ok()) {
    return add_variable_error(settings, "KAFKA_OPTS",
                              absl::StrCat(path, ": ", lines.status().message()));
  }
  for (const auto& [key, value] : *lines) {
    if (!key.ends_with(kScramLogin)) settings.set_default(key, value, path);
  }
  const std::map<std::string, std::string> entries(lines->begin(), lines->end());
  for (const auto& [listener, mechanism, variables] : login_places(settings)) {
    auto found = entries.find(listener_prefix(listener) + kScramLogin);
    if (found == entries.end()) found = entries.find(kScramLogin);
    if (found == entries.end() || mechanism == sasl::Mechanism::kPlain) continue;
    settings.set_default(sasl::jaas_key(listener, mechanism), found->second, path);
  }
}

}  // namespace barnabas::cli::server
