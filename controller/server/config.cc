#include "controller/server/config.h"

#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include <algorithm>

#include "common/config/config_reader.h"
#include "common/config/foreign_keys.h"
#include "common/config/listener_keys.h"
#include "common/config/shell_paths.h"
#include "common/tls/config.h"
#include "metadata/settings/config_keys.h"
#include "metadata/settings/file_reader.h"
#include "metadata/settings/published_keys.h"
#include "security/sasl/login_config.h"
#include "security/sasl/server_config.h"

namespace barnabas::controller {

namespace {

bool is_own(std::string_view key) {
  for (const OtherUnit& unit : kOtherUnits) {
    if (unit.key == key) return true;
  }
  const ConfigKey* const of_broker = metadata::find_static_broker_key(key);
  return is_access_key(key) || is_memory_key(key) || sasl::is_server_key(key) ||
         tls::is_config_key(key) || metadata::find_controller_key(key) != nullptr ||
         (of_broker != nullptr && of_broker->controllers_too);
}

void check_keys(const Properties& properties, ConfigReader& reader, ControllerConfig& config) {
  std::vector<std::string> not_needed;
  for (const auto& [key, entry] : properties.entries()) {
    if (is_own(key) ||
        metadata::warn_if_without_effect(reader, key, metadata::NodeRole::kController) ||
        metadata::find_broker_key(key) != nullptr) {
      continue;
    }
    const ForeignKey foreign = foreign_key(key);
    if (foreign == ForeignKey::kNotNeeded) {
      not_needed.push_back(key);
    } else if (foreign == ForeignKey::kRefused) {
      reader.fail_hidden(key, refusal_of(key));
    } else {
      std::vector<std::string> known;
      for (const ConfigKey& one : metadata::static_broker_keys()) {
        if (one.controllers_too) known.emplace_back(one.name);
      }
      for (const auto& keys : {metadata::controller_keys(), metadata::broker_keys()}) {
        for (const ConfigKey& one : keys) known.emplace_back(one.name);
      }
      if (auto remark = reader.unknown(key, known)) config.remarks.push_back(*remark);
    }
  }
  if (!not_needed.empty()) {
    config.remarks.push_back(
        absl::StrCat("ignored, not needed here: ", absl::StrJoin(not_needed, ", ")));
  }
}

void read_identity(ConfigReader& reader, ControllerConfig& config) {
  if (!reader.has("node.id")) {
    reader.fail_whole(
        "node.id is missing. It identifies this controller in controller.quorum.voters.");
  }
  config.node = ControllerId{static_cast<int32_t>(reader.number("node.id", -1, 0, INT32_MAX))};
  for (const std::string& role : reader.list("process.roles")) {
    if (role == "controller") continue;
    reader.fail("process.roles",
                "this program is a controller only; run a broker beside it (barnabas-broker, "
                "process.roles=broker) with a log.dirs of its own, or use barnabas start FILE");
    break;
  }
}

void read_voters(ConfigReader& reader, ControllerConfig& config) {
  const std::string key = "controller.quorum.voters";
  const std::vector<std::string> voters = reader.list(key);
  if (voters.empty()) {
    return reader.fail_whole(absl::StrCat(
        key,
        " is missing. It names every controller of the cluster: ID@HOST:PORT,ID@HOST:PORT,..."));
  }
  bool all_understood = true;
  for (const std::string& part : voters) {
    const std::vector<std::string> halves = absl::StrSplit(part, '@');
    int32_t id = -1;
    if (halves.size() != 2 || !absl::SimpleAtoi(halves[0], &id) || id < 0) {
      all_understood = false;
      reader.fail(key, absl::StrCat("'", part, "' is not ID@HOST:PORT"));
      continue;
    }
    const absl::StatusOr<Endpoint> endpoint = parse_endpoint(halves[1]);
    if (!endpoint.ok()) {
      all_understood = false;
      reader.fail(key, std::string(endpoint.status().message()));
    } else if (!config.voters.emplace(ControllerId{id}, *endpoint).second) {
      reader.fail(key, absl::StrCat("controller ", id, " is named twice"));
    }
  }
  if (all_understood && config.node.value() >= 0 && config.voters.count(config.node) == 0) {
    reader.contradict("node.id", key, "this controller is not among the voters");
  }
}

void read_directory(ConfigReader& reader, ControllerConfig& config) {
  for (const char* key : {"metadata.log.dir", "log.dirs", "log.dir"}) {
    const std::vector<std::string> directories = reader.list(key);
    if (directories.empty()) continue;
    if (directories.size() > 1) return reader.fail(key, "a controller has one directory");
    config.directory = directories[0];
    return;
  }
  reader.fail_whole("log.dirs is missing. It names the directory for the data.");
}

void read_tls(ConfigReader& reader, ControllerConfig& config) {
  const std::string text = reader.text("listeners", "");
  const size_t name_end = text.find("://");
  const tls::ControllerListener listener =
      tls::read_controller_listener(reader, /*is_controller=*/true,
                                    name_end == std::string::npos ? "" : text.substr(0, name_end));
  config.tls = listener.settings;
  config.dials_tls = listener.uses_tls;
  config.login = sasl::read_controller_login(reader, listener, /*is_controller=*/true);
  config.accepts_plaintext = !listener.uses_tls || listener.mixed;
  config.metrics_tls = tls::read_metrics_settings(reader);
  std::vector<std::string> names;
  if (config.tls.has_value()) names.push_back(listener.name);
  if (config.metrics_tls.has_value()) names.emplace_back(tls::kMetricsListener);
  tls::check_config_keys(reader, names);
  if (listener.mixed) {
    config.remarks.emplace_back(
        "the cluster is not secured until controller.listener.mixed.protocols is removed: this "
        "controller also accepts plaintext connections");
  }
}

void read_listener(ConfigReader& reader, ControllerConfig& config) {
  const std::string key = "listeners";
  const auto voter = config.voters.find(config.node);
  if (voter != config.voters.end()) config.listen = voter->second;
  const std::vector<std::string> texts = reader.list(key);
  if (texts.size() > 1) {
    return reader.fail(
        key, "a controller has one listener; a broker's listeners belong in the broker's file");
  }
  if (!texts.empty()) {
    const size_t scheme = texts[0].find("://");
    std::string address = scheme == std::string::npos ? texts[0] : texts[0].substr(scheme + 3);
    if (!address.empty() && address.front() == ':') address = "0.0.0.0" + address;
    const absl::StatusOr<Endpoint> endpoint = parse_endpoint(address);
    if (!endpoint.ok()) return reader.fail(key, std::string(endpoint.status().message()));
    config.listen = *endpoint;
  }
  const bool insecure = reader.boolean("allow.insecure.listener", false);
  if (config.listen.host.empty() || is_loopback_address(config.listen.host) ||
      !config.accepts_plaintext)
    return;
  if (!insecure) {
    const std::string why = absl::StrCat(
        "the controller would listen on ", to_string(config.listen),
        ", beyond this machine, without encryption or authentication: any client that reaches that "
        "port controls the cluster. Listen on 127.0.0.1, or write allow.insecure.listener=true.");
    if (reader.has(key)) return reader.fail(key, why);
    return reader.fail("controller.quorum.voters", why);
  }
  if (config.login.has_value() && config.authorizer.strict) {
    config.remarks.push_back(absl::StrCat("allow.insecure.listener=true: nothing on ",
                                          to_string(config.listen), " is encrypted"));
    return;
  }
  config.remarks.push_back(absl::StrCat(
      "allow.insecure.listener=true: any client that reaches ", to_string(config.listen),
      " can change this cluster; nothing on that port is encrypted or authenticated"));
}

// The endpoint exposes cluster state, so it needs allow.insecure.listener like the main listener.
void read_metrics_address(ConfigReader& reader, ControllerConfig& config) {
  const std::string key = "metrics.address";
  const std::string text = reader.text(key, "");
  if (text.empty()) return;
  const absl::StatusOr<Endpoint> endpoint = parse_endpoint(text);
  if (!endpoint.ok()) {
    return reader.fail(key, absl::StrCat("\"", text,
                                         "\" is not HOST:PORT, as in 127.0.0.1:9700 "
                                         "(port 0: a free one)"));
  }
  config.metrics_address = *endpoint;
  if (is_loopback_address(endpoint->host) || config.metrics_tls.has_value()) return;
  if (!reader.boolean("allow.insecure.listener", false)) {
    return reader.fail(
        key, absl::StrCat("any client that reaches ", text,
                          " sees the state of the cluster, without a password. If that network is "
                          "private, write allow.insecure.listener=true; else use 127.0.0.1"));
  }
  config.remarks.push_back(
      absl::StrCat("metrics and health at ", text,
                   " are open to any client that reaches them (allow.insecure.listener=true)"));
}

// With SASL_SSL, the listener refuses calls that have neither a certificate nor a valid header.
void read_sasl(ConfigReader& reader, ControllerConfig& config) {
  std::vector<std::string> names = reader.list("controller.listener.names");
  const std::string listener = reader.text("listeners", "");
  if (const size_t end = listener.find("://"); end != std::string::npos) {
    names = {listener.substr(0, end)};
  }
  names.resize(1, "CONTROLLER");
  bool requires_login = config.login.has_value() || absl::EqualsIgnoreCase(names[0], "SASL_SSL");
  for (const ProtocolMapping& mapping : parse_protocol_map(reader.text(kProtocolMapKey, ""))) {
    requires_login |= absl::EqualsIgnoreCase(mapping.text, names[0] + ":SASL_SSL");
  }
  if (!requires_login) names.clear();
  config.sasl = sasl::read_server_settings(
      reader, names, config.tls.has_value() || config.metrics_tls.has_value());
  if (!config.login.has_value()) return;
  config.node_users = config.authorizer.super_users;
  // Users in this listener's own JAAS line may be nodes, unless ACLs are on: they may be operators.
  const bool has_own_line = reader.has(sasl::jaas_key(names[0], sasl::Mechanism::kPlain)) ||
                            reader.has(listener_prefix(names[0]) + "sasl.jaas.config");
  if (!has_own_line || config.authorizer.enabled) return;
  for (const auto& [user, password] : config.sasl.listeners[names[0]].plain_users) {
    config.node_users.insert("User:" + user);
  }
}

void read_controller_settings(ConfigReader& reader, ControllerConfig& config) {
  constexpr Duration kNotRead{0};
  config.election_timeout_max = kNotRead;
  reader.read_all<metadata::ControllerSettings>(config);
  if (config.election_timeout_max == kNotRead) {
    config.election_timeout_max =
        std::chrono::floor<std::chrono::milliseconds>(config.election_timeout_min * 7 / 4);
  }
  if (config.election_timeout_max <= config.election_timeout_min ||
      config.election_timeout_min < 2 * config.quorum_heartbeat) {
    reader.fail_whole(
        absl::StrCat("the controllers' timers contradict each other: heartbeat interval (",
                     config.quorum_heartbeat.count() / 1000, " ms), which must be at most half of ",
                     "the election timeout (", config.election_timeout_min.count() / 1000,
                     " ms), which must be below its maximum (",
                     config.election_timeout_max.count() / 1000, " ms)"));
  }
}

}  // namespace

ControllerConfig check_config(const Properties& properties, std::vector<ConfigFinding>& findings) {
  ControllerConfig config;
  ConfigReader reader(properties);
  check_keys(properties, reader, config);
  read_identity(reader, config);
  read_voters(reader, config);
  read_directory(reader, config);
  warn_about_shell_paths(reader);
  config.authorizer = read_authorizer_config(reader);
  read_tls(reader, config);
  read_listener(reader, config);
  read_metrics_address(reader, config);
  read_controller_settings(reader, config);
  read_sasl(reader, config);
  config.audit = read_audit_config(reader);
  config.delete_topics = reader.boolean(metadata::kDeleteTopicEnable, true);
  config.memory = read_memory_config(reader);
  config.broker_defaults = metadata::read_topic_defaults(reader, config.broker_default_lines);
  findings.insert(findings.end(), reader.findings().begin(), reader.findings().end());
  for (const std::string& remark : config.remarks) findings.push_back({0, "", remark, false});
  config.warnings = reader.warnings();
  config.remarks.insert(config.remarks.end(), config.warnings.begin(), config.warnings.end());
  return config;
}

absl::StatusOr<ControllerConfig> parse_config(const Properties& properties) {
  std::vector<ConfigFinding> findings;
  ControllerConfig config = check_config(properties, findings);
  if (absl::Status status = first_errors(findings); !status.ok()) return status;
  return config;
}

}  // namespace barnabas::controller
