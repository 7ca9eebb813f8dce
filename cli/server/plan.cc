#include "cli/server/plan.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <set>
#include <utility>

#include "broker/config/config_keys.h"
#include "cli/server/kafka_rules.h"
#include "cli/server/quorum.h"
#include "common/config/listener_keys.h"
#include "common/limits/memory_config.h"
#include "common/process/cpu_limit.h"
#include "common/tls/config.h"
#include "metadata/settings/config_keys.h"
#include "security/sasl/login_config.h"
#include "security/sasl/mechanism.h"
#include "security/sasl/scram.h"
#include "security/sasl/server_config.h"
#include "storage/disk/posix_disk.h"

namespace barnabas::cli::server {
namespace {

constexpr char kBootstrapServersKey[] = "controller.quorum.bootstrap.servers";

bool has_errors(const std::vector<ConfigFinding>& findings) {
  return std::ranges::any_of(findings, &ConfigFinding::is_error);
}

bool is_security_key(const std::string& key) {
  return tls::is_config_key(key) || sasl::is_server_key(key);
}

// The settings in the form that the daemons take.
Properties normalized(ConfigReader& reader, const NodeLayout& layout) {
  Properties out = reader.properties();
  for (const char* key :
       {kClusterIdKey, kInitialControllersKey, kControllerMetricsKey, kWaitAfterDecommissionKey}) {
    out.erase(key);
  }
  adapt_values(reader, out);
  drop_unused_keys(reader, out);
  if (reader.text("broker.id", "") == "-1") out.erase("broker.id");
  rewrite(out, "node.id", std::to_string(layout.id));
  return out;
}

bool has_controller_login(const Properties& all, const NodeLayout& layout) {
  const ConfigReader reader(all);
  const auto protocol = parse_security_protocol(
      listener_protocol(reader.text(kProtocolMapKey, ""), layout.controller_listener.name));
  return protocol.has_value() && uses_sasl(*protocol) && reader.has(sasl::kControllerMechanismKey);
}

Properties broker_properties(const Properties& all, const ServerPlan& plan) {
  const NodeLayout& layout = plan.layout;
  Properties out = all;
  out.erase("metadata.log.dir");
  rewrite(out, "process.roles", "broker");
  rewrite(out, "listeners", format_listeners(layout.broker_listeners));
  rewrite(out, "advertised.listeners",
          layout.broker_advertised.empty() ? "auto" : format_listeners(layout.broker_advertised));
  std::vector<std::string> servers;
  for (const Endpoint& server : layout.bootstrap_servers) servers.push_back(to_string(server));
  if (layout.is_controller) {
    const std::string prefix = listener_prefix(layout.controller_listener.name);
    const bool logs_in = has_controller_login(all, layout);
    for (const auto& [key, entry] : all.entries()) {
      if (metadata::find_controller_key(key) != nullptr ||
          (!logs_in && sasl::is_server_key(key) && key.starts_with(prefix))) {
        out.erase(key);
      }
    }
    for (const auto& [id, endpoint] : plan.bootstrap.voters) servers.push_back(to_string(endpoint));
  }
  if (layout.static_voters.empty() || !layout.bootstrap_servers.empty()) {
    rewrite(out, kBootstrapServersKey, absl::StrJoin(servers, ","));
  }
  return out;
}

// Decides which keys the controller gets.
class ControllerKeys {
 public:
  ControllerKeys(ConfigReader& reader, const NodeLayout& layout, bool logs_in)
      : logs_in_(logs_in),
        shares_file_(layout.is_broker),
        own_prefix_(listener_prefix(layout.controller_listener.name)),
        metrics_tls_(reader.text("metrics.security.protocol", "PLAINTEXT") != "PLAINTEXT" &&
                     (!shares_file_ || reader.has(kControllerMetricsKey))) {
    const std::string protocol = absl::AsciiStrToUpper(
        listener_protocol(reader.text(kProtocolMapKey, ""), layout.controller_listener.name));
    uses_tls_ = metrics_tls_ || protocol.ends_with("SSL") ||
                reader.boolean("controller.listener.mixed.protocols", false);
  }

  bool reads(const std::string& key) const {
    if (metadata::find_controller_key(key) != nullptr || is_access_key(key) || is_memory_key(key)) {
      return true;
    }
    if (key == "metrics.security.protocol" || key.starts_with("listener.name.metrics.")) {
      return metrics_tls_;
    }
    if (is_security_key(key)) {
      const bool is_used = uses_tls_ || (logs_in_ && sasl::is_server_key(key));
      return is_used && (without_listener_prefix(key) == key || key.starts_with(own_prefix_));
    }
    if (key == "metrics.address") return !shares_file_;
    for (const char* shared : {"allow.insecure.listener", "controller.listener.names",
                               "controller.quorum.voters", "listener.security.protocol.map",
                               "listeners", "log.dir", "log.dirs", "node.id", "process.roles"}) {
      if (key == shared) return true;
    }
    // A broker publishes the topic defaults of a shared file, and reports its other lines.
    return !shares_file_ && broker::kind_of(key) != broker::KeyKind::kEffective;
  }

 private:
  const bool logs_in_;
  const bool shares_file_;
  const std::string own_prefix_;
  const bool metrics_tls_;
  bool uses_tls_ = false;
};

// A controller takes an entry for a listener that it does not know for a mistyped one of its own.
std::string without_broker_listeners(const std::string& map, const NodeLayout& layout) {
  std::vector<std::string> kept;
  for (const ProtocolMapping& mapping : parse_protocol_map(map)) {
    const std::string name = absl::AsciiStrToUpper(mapping.listener);
    if (!std::ranges::contains(layout.broker_listeners, name, &Listener::name)) {
      kept.push_back(mapping.text);
    }
  }
  return absl::StrJoin(kept, ",");
}

Properties controller_properties(const Properties& all, ConfigReader& reader,
                                 const ServerPlan& plan) {
  const NodeLayout& layout = plan.layout;
  const ControllerKeys keys(reader, layout, has_controller_login(all, layout));
  Properties out = all;
  std::vector<std::string> unused;
  for (const auto& [key, entry] : all.entries()) {
    if (keys.reads(key)) continue;
    out.erase(key);
    if (key != kBootstrapServersKey && key != "advertised.listeners" && key != "broker.id") {
      unused.push_back(key);
    }
  }
  if (!layout.is_broker && !unused.empty()) {
    reader.remark(
        "", absl::StrCat("ignored, not used by this controller: ", absl::StrJoin(unused, ", ")));
  }
  rewrite(out, "process.roles", "controller");
  rewrite(out, "listeners", format_listeners({layout.controller_listener}));
  if (const Properties::Entry* map = all.find(kProtocolMapKey);
      map != nullptr && layout.is_broker) {
    rewrite(out, std::string(kProtocolMapKey), without_broker_listeners(map->value, layout));
  }
  rewrite(out, "metadata.log.dir", layout.controller_directory);
  controller::VoterAddresses voters = plan.bootstrap.voters;
  if (voters.empty()) voters[ControllerId{layout.id}] = controller_address(layout, {});
  rewrite(out, "controller.quorum.voters", controller::format_voters(voters));
  if (const Properties::Entry* address = reader.properties().find(kControllerMetricsKey)) {
    out.put("metrics.address", *address);
  }
  // Each audit log rotates its own file.
  if (const std::string file = reader.text("audit.log.file", "");
      layout.is_broker && !file.empty()) {
    rewrite(out, "audit.log.file", file + ".controller");
  }
  return out;
}

void apply_quorum_start(QuorumStart start, ServerPlan& plan) {
  const NodeLayout& layout = plan.layout;
  if (!layout.static_voters.empty() || !layout.initial_controllers.empty()) return;
  plan.bootstrap.joins = start == QuorumStart::kJoin;
  if (start == QuorumStart::kStandalone) {
    plan.bootstrap.voters[ControllerId{layout.id}] = controller_address(layout, {});
  }
}

void plan_bootstrap(ConfigReader& reader, const NodeSettings& settings, ServerPlan& plan) {
  storage::PosixDisk disk(nullptr);
  const auto stored = controller::read_bootstrap(disk, plan.layout.controller_directory);
  if (!stored.ok()) return reader.fail_whole(std::string(stored.status().message()));
  plan.bootstrap = *stored;
  if (*stored == controller::Bootstrap()) apply_quorum_start(settings.quorum_start, plan);
  plan.bootstrap.voters = choose_voters(plan.layout, plan.bootstrap);
  if (plan.bootstrap.voters.empty() && plan.layout.bootstrap_servers.empty()) {
    reader.fail_whole(absl::StrCat("this controller joins a running quorum, so it needs ",
                                   kBootstrapServersKey, "=HOST:PORT,..."));
  }
  if (stored->cluster_id.empty()) plan.bootstrap.cluster_id = plan.layout.cluster_id;
  if (*stored != controller::Bootstrap()) return;
  for (const auto& [name, password] : settings.users) {
    for (const ScramHash hash : sasl::kScramHashes) {
      plan.bootstrap.users[name][hash] =
          sasl::make_credential(hash, password, sasl::kMinIterations);
    }
  }
}

// DescribeConfigs shows the lines of the whole node, with the adapted values.
void describe_node_lines(const ConfigReader& written, const Properties& adapted, ServerPlan& plan) {
  metadata::ConfigMap& file = plan.broker->file;
  const ConfigReader used(adapted);
  file.erase("advertised.listeners");
  for (const auto& [key, entry] : written.properties().entries()) {
    if (key != "broker.id") file[key] = used.text(key, written.text(key, ""));
  }
  file["process.roles"] = plan.layout.roles();
}

void plan_roles(ConfigReader& reader, ServerPlan& plan) {
  const Properties all = normalized(reader, plan.layout);
  Properties of_broker;
  if (plan.layout.is_broker) {
    of_broker = broker_properties(all, plan);
    plan.broker = broker::check_config(of_broker, usable_cores(), plan.findings);
    describe_node_lines(reader, all, plan);
  }
  if (!plan.layout.is_controller) return;
  std::vector<ConfigFinding> findings;
  plan.controller = controller::check_config(controller_properties(all, reader, plan), findings);
  for (ConfigFinding& finding : findings) {
    // A key without effect on the controller may have one on the broker.
    if (finding.is_warning && of_broker.find(finding.key) != nullptr) continue;
    plan.findings.push_back(std::move(finding));
  }
  const controller::ControllerConfig& config = *plan.controller;
  if (plan.bootstrap.voters.empty() && config.authorizer.strict && !config.tls.has_value() &&
      config.login.has_value() && config.login->mechanism != sasl::Mechanism::kPlain) {
    reader.fail(sasl::kControllerMechanismKey,
                "to find the quorum, this controller would send its password unencrypted. Name the "
                "voters and this controller in controller.quorum.voters, or use SASL_SSL");
  }
}

// One role reports the warnings of the whole file as its conditions.
void hand_over_warnings(ServerPlan& plan) {
  std::vector<std::string> warnings;
  for (const ConfigFinding& finding : plan.findings) {
    if (finding.is_warning) warnings.push_back(finding.text);
  }
  if (plan.broker.has_value()) plan.broker->warnings = std::exchange(warnings, {});
  if (plan.controller.has_value()) plan.controller->warnings = std::move(warnings);
}

}  // namespace

ServerPlan plan_server(NodeSettings settings) {
  ServerPlan plan;
  plan.findings = std::move(settings.findings);
  if (has_errors(plan.findings)) return plan;
  ConfigReader reader(settings.properties);
  plan.layout = read_layout(reader);
  plan.kerberos_config = settings.kerberos_config;
  plan.has_layout = !has_errors(reader.findings());
  plan.waits_after_decommission = reader.boolean(kWaitAfterDecommissionKey, false);
  if (plan.has_layout && plan.layout.is_controller) plan_bootstrap(reader, settings, plan);
  if (!has_errors(reader.findings())) plan_roles(reader, plan);
  plan.findings.insert(plan.findings.begin(), reader.findings().begin(), reader.findings().end());
  std::set<std::string> seen;
  std::vector<ConfigFinding> distinct;
  for (ConfigFinding& finding : plan.findings) {
    if (seen.insert(finding.text).second) distinct.push_back(std::move(finding));
  }
  plan.findings = std::move(distinct);
  hand_over_warnings(plan);
  return plan;
}

}  // namespace barnabas::cli::server
