#include "broker/config/config.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>

#include "broker/config/access_warnings.h"
#include "broker/config/broker_login.h"
#include "broker/config/client_limits.h"
#include "broker/config/config_keys.h"
#include "broker/config/listener_settings.h"
#include "broker/config/log_dirs.h"
#include "common/config/config_reader.h"
#include "common/config/foreign_keys.h"
#include "common/config/shell_paths.h"
#include "common/tls/config.h"
#include "metadata/settings/config_keys.h"
#include "metadata/settings/file_reader.h"
#include "security/sasl/server_config.h"

namespace barnabas::broker {
namespace {

void check_keys(const Properties& properties, ConfigReader& reader, BrokerConfig& out) {
  std::vector<std::string> not_needed;
  for (const auto& [key, entry] : properties.entries()) {
    out.file.emplace(key, reader.text(key, ""));
    if (sasl::is_server_key(key) || tls::is_config_key(key)) continue;
    switch (kind_of(key)) {
      case KeyKind::kEffective:
      case KeyKind::kTopicDefault:
        break;
      case KeyKind::kNotNeeded:
        not_needed.push_back(key);
        break;
      case KeyKind::kWarned:
        metadata::warn_if_without_effect(reader, key, metadata::NodeRole::kBroker);
        break;
      case KeyKind::kNotHere:
        reader.fail_hidden(key, refusal_of(key));
        break;
      case KeyKind::kUnknown:
        if (auto remark = reader.unknown(key, all_key_names())) out.remarks.push_back(*remark);
        break;
    }
  }
  if (!not_needed.empty()) {
    out.remarks.push_back(
        absl::StrCat("ignored, not needed here: ", absl::StrJoin(not_needed, ", ")));
  }
}

void read_identity(ConfigReader& reader, BrokerConfig& out) {
  const int64_t node = reader.number("node.id", -1, 0, BrokerConfig::kNodeId.max);
  const int64_t broker = reader.number("broker.id", node, 0, BrokerConfig::kBrokerId.max);
  if (!reader.has("node.id") && !reader.has("broker.id")) {
    reader.fail_whole("node.id is missing: give each broker a number of its own, as in node.id=1");
  }
  if (reader.has("node.id") && broker != node) {
    reader.contradict("broker.id", "node.id", "they are two names for the same setting");
  }
  out.node = BrokerId{static_cast<int32_t>(broker)};
  for (const std::string& role : reader.list("process.roles")) {
    if (role != "broker") {
      reader.fail(
          "process.roles",
          "this program is a broker only; run barnabas-controller beside it, with a file "
          "(process.roles=controller) and a log.dirs of its own, or use barnabas start FILE");
    }
  }
  std::string key = "log.dirs";
  if (reader.has("log.dir")) {
    if (reader.has("log.dirs") && reader.text("log.dir", "") != reader.text("log.dirs", "")) {
      reader.warn("log.dir", absl::StrCat("has no effect: it is overridden by ",
                                          reader.properties().where("log.dirs")));
    }
    if (!reader.has("log.dirs")) key = "log.dir";
  }
  const std::vector<std::string> directories = reader.list(key);
  if (directories.empty()) {
    reader.fail_whole(
        "log.dirs is missing: name the directory for the data, as in "
        "log.dirs=/var/lib/barnabas");
  } else if (const absl::Status checked = check_log_dirs(directories); !checked.ok()) {
    reader.fail(key, std::string(checked.message()));
  } else {
    out.directories = directories;
  }
  for (const std::string& entry : parse_cordons(out.cordoned_directories, directories).unknown) {
    reader.warn("cordoned.log.dirs", absl::StrCat("NOT ENFORCED: ", entry, " is not in log.dirs"));
  }
}

void read_controllers(ConfigReader& reader, BrokerConfig& out) {
  const auto add = [&](std::string_view key, const std::string& text) {
    const auto endpoint = parse_endpoint(text);
    if (!endpoint.ok()) {
      return reader.fail(key, absl::StrCat("\"", text, "\": ", endpoint.status().message()));
    }
    if (std::find(out.controllers.begin(), out.controllers.end(), *endpoint) ==
        out.controllers.end()) {
      out.controllers.push_back(*endpoint);
    }
  };
  for (const std::string& voter : reader.list("controller.quorum.voters")) {
    const size_t at = voter.find('@');
    int32_t id = -1;
    if (at == std::string::npos || !absl::SimpleAtoi(voter.substr(0, at), &id) || id < 0) {
      reader.fail("controller.quorum.voters",
                  absl::StrCat("\"", voter, "\" is not of the form ID@host:port"));
      continue;
    }
    add("controller.quorum.voters", voter.substr(at + 1));
  }
  for (const std::string& server : reader.list("controller.quorum.bootstrap.servers")) {
    add("controller.quorum.bootstrap.servers", server);
  }
  if (out.controllers.empty()) {
    reader.fail_whole(
        "no controller is named: write controller.quorum.voters=1@host:port,2@host:port,... as in "
        "the controllers' own files");
  }
}

// Accepts the class names of Kafka's two built-in replica selectors.
void read_selector(ConfigReader& reader, BrokerConfig& out) {
  const std::string full = reader.text(BrokerConfig::kReplicaSelector);
  const std::string name = full.substr(full.rfind('.') + 1);
  out.rack_aware_fetch = name == "RackAwareReplicaSelector";
  if (!full.empty() && name != "RackAwareReplicaSelector" && name != "LeaderSelector") {
    reader.fail("replica.selector.class",
                "only RackAwareReplicaSelector and LeaderSelector exist, with or without "
                "org.apache.kafka.common.replica. in front");
  }
}

// Values that depend on the machine or on other settings.
void derive_values(const ConfigReader& reader, int cores, BrokerConfig& out) {
  if (!reader.has(BrokerConfig::network_threads_row.name)) {
    out.network_threads = std::clamp<int>(cores / 2, 1, BrokerConfig::network_threads_row.max);
  }
  const auto network_threads = static_cast<size_t>(out.network_threads);
  if (!reader.has(BrokerConfig::worker_threads_row.name)) out.worker_threads = network_threads;
  if (!reader.has(BrokerConfig::replica_fetchers_row.name)) {
    // The fetchers of two leaders then use all network threads. More make each fetch smaller.
    constexpr size_t kMaxDefaultFetchers = 8;
    out.replica_fetchers = std::clamp<size_t>(network_threads / 2, 1, kMaxDefaultFetchers);
  }
  out.quota_burst = (out.quota_windows - 1) * out.quota_window;
  if (!out.controlled_shutdown) out.controlled_shutdown_limit = Duration::zero();
  out.transactions.skip_bad_records = out.shares.skip_bad_records = out.skip_bad_records;
}

void check_lag_limits(ConfigReader& reader, BrokerConfig& out) {
  // A stuck flush must take a replica out before the lag limit does (S20).
  if (out.flush_lag_max > out.replica_lag_max) {
    if (reader.has("flush.lag.max.ms") && reader.has("replica.lag.time.max.ms")) {
      reader.contradict("flush.lag.max.ms", "replica.lag.time.max.ms",
                        "the flush lag limit must not exceed the replica lag limit");
    }
    if (reader.has("flush.lag.max.ms") && !reader.has("replica.lag.time.max.ms")) {
      reader.warn("flush.lag.max.ms", "is capped at replica.lag.time.max.ms; raise that too");
    }
    out.flush_lag_max = out.replica_lag_max;
  }
  if (out.replica_fetch_wait > out.replica_lag_max) {
    reader.fail(reader.has("replica.lag.time.max.ms") ? "replica.lag.time.max.ms"
                                                      : "replica.fetch.wait.max.ms",
                "replica.fetch.wait.max.ms must not be longer than replica.lag.time.max.ms, or "
                "idle followers would count as lagging");
  }
}

void check_session_timeouts(ConfigReader& reader, const BrokerConfig& out) {
  if (out.group_min_session_timeout > out.group_max_session_timeout) {
    if (reader.has("group.min.session.timeout.ms") && reader.has("group.max.session.timeout.ms")) {
      return reader.contradict("group.min.session.timeout.ms", "group.max.session.timeout.ms",
                               "the minimum session timeout exceeds the maximum");
    }
    const bool low = reader.has("group.max.session.timeout.ms");
    reader.fail(low ? "group.max.session.timeout.ms" : "group.min.session.timeout.ms",
                absl::StrCat("group.min.session.timeout.ms (",
                             std::string(BrokerConfig::group_min_session_timeout_row.default_value),
                             " if not set) must not be longer than group.max.session.timeout.ms (",
                             std::string(BrokerConfig::group_max_session_timeout_row.default_value),
                             " if not set)"));
  }
}

void check_topic_defaults(ConfigReader& reader, const BrokerConfig& out) {
  const metadata::TopicSettings settings = metadata::topic_settings({}, out.topic_defaults);
  if (!metadata::check_setting_conflicts({}, settings).ok()) {
    const std::string low = "log.cleaner.min.compaction.lag.ms";
    const std::string high = "log.cleaner.max.compaction.lag.ms";
    if (reader.has(low) && reader.has(high)) {
      reader.contradict(low, high, "the minimum lag exceeds the maximum");
    }
  }
  if (reader.has("message.max.bytes") &&
      static_cast<size_t>(settings.max_message_bytes) > out.request_max_bytes) {
    reader.warn("message.max.bytes",
                absl::StrCat("no request can carry such a record: socket.request.max.bytes is ",
                             out.request_max_bytes, "; raise that too"));
  }
}

}  // namespace

BrokerConfig check_config(const Properties& properties, int cores,
                          std::vector<ConfigFinding>& findings) {
  BrokerConfig out;
  ConfigReader reader(properties);
  check_keys(properties, reader, out);
  reader.read_all<metadata::BrokerSettings>(out);
  read_identity(reader, out);
  warn_about_shell_paths(reader);
  read_listener_settings(reader, out);
  read_controllers(reader, out);
  out.client_limits = read_client_limits(reader, out.max_connections_per_ip);
  read_selector(reader, out);
  check_lag_limits(reader, out);
  check_session_timeouts(reader, out);
  read_sasl(reader, out);
  read_broker_login(reader, out);
  out.authorizer = read_authorizer_config(reader);
  out.audit = read_audit_config(reader);
  out.memory = read_memory_config(reader);
  warn_if_replication_is_denied(reader, out);
  reader.read_all(out.transactions);
  reader.read_all(out.shares);
  out.tier = read_tier_settings(reader);
  derive_values(reader, cores, out);
  out.topic_defaults = metadata::read_topic_defaults(reader, out.topic_default_lines);
  check_topic_defaults(reader, out);
  findings.insert(findings.end(), reader.findings().begin(), reader.findings().end());
  for (const std::string& remark : out.remarks) findings.push_back({0, "", remark, false});
  out.warnings = reader.warnings();
  out.remarks.insert(out.remarks.end(), out.warnings.begin(), out.warnings.end());
  return out;
}

absl::StatusOr<BrokerConfig> parse_config(const Properties& properties, int cores) {
  std::vector<ConfigFinding> findings;
  BrokerConfig out = check_config(properties, cores, findings);
  if (absl::Status status = first_errors(findings); !status.ok()) return status;
  return out;
}

}  // namespace barnabas::broker
