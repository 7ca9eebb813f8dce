#include "tests/simulation/runner/settings.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <functional>
#include <optional>
#include <vector>

namespace barnabas::simulation {
namespace {

struct Setting {
  const char* name;
  const char* meaning;
  std::function<bool(const std::string&, SwarmOptions&)> set;  // false: not understood
};

using Set = std::function<bool(const std::string&, SwarmOptions&)>;

Set number(std::function<void(int64_t, SwarmOptions&)> set, int64_t least = 0) {
  return [set = std::move(set), least](const std::string& text, SwarmOptions& options) {
    int64_t value = 0;
    if (!absl::SimpleAtoi(text, &value) || value < least) return false;
    set(value, options);
    return true;
  };
}

bool set_faults(const std::string& text, SwarmOptions& options) {
  options.faults.clear();
  options.directory_faults.clear();
  options.gray_faults.clear();
  if (text == "none") return true;
  for (const std::string& name : std::vector<std::string>(absl::StrSplit(text, '+'))) {
    std::optional<Fault> kind;
    for (int i = 0; i < kFaultCount; ++i) {
      if (name == to_string(static_cast<Fault>(i))) kind = static_cast<Fault>(i);
    }
    if (!kind.has_value()) return false;
    options.faults.push_back(*kind);
  }
  return true;
}

bool set_operations(const std::string& text, SwarmOptions& options) {
  options.workload.operators.operations.clear();
  options.workload.moves = {};
  if (text == "none") return true;
  for (const std::string& name : std::vector<std::string>(absl::StrSplit(text, '+'))) {
    std::optional<Operation> known;
    for (int i = 0; i < kOperationCount; ++i) {
      if (name == to_string(static_cast<Operation>(i))) known = static_cast<Operation>(i);
    }
    if (!known.has_value()) return false;
    options.workload.operators.operations.push_back(*known);
  }
  return true;
}

bool set_keep(const std::string& text, SwarmOptions& options) {
  options.keep_faults.emplace();
  if (text == "none") return true;
  for (const std::string& part : std::vector<std::string>(absl::StrSplit(text, '+'))) {
    int value = 0;
    if (!absl::SimpleAtoi(part, &value)) return false;
    options.keep_faults->insert(value);
  }
  return true;
}

const std::vector<Setting>& settings() {
  using std::chrono::microseconds;
  using std::chrono::milliseconds;
  static const std::vector<Setting> settings = {
      {"controllers", "how many",
       number([](int64_t v, SwarmOptions& o) { o.cluster.controllers = static_cast<int>(v); }, 1)},
      {"brokers", "how many",
       number([](int64_t v, SwarmOptions& o) { o.cluster.brokers = static_cast<int>(v); }, 1)},
      {"directories", "of each broker",
       number([](int64_t v, SwarmOptions& o) { o.cluster.directories = static_cast<size_t>(v); },
              1)},
      {"fetchers", "num.replica.fetchers",
       number([](int64_t v,
                 SwarmOptions& o) { o.cluster.broker.replica_fetchers = static_cast<size_t>(v); },
              1)},
      {"directory_moves_ms", "between moves among them, about; 0: none",
       number(
           [](int64_t v, SwarmOptions& o) { o.workload.directory_moves_every = milliseconds(v); })},
      {"uncompared", "1: no comparison of logs after a crash (S30)",
       number([](int64_t v, SwarmOptions& o) { o.cluster.compares_logs = v == 0; })},
      {"secure", "1: logins between nodes, ACLs and quotas",
       number([](int64_t v, SwarmOptions& o) { o.cluster.secure = v != 0; })},
      {"relay", "1: operators also send their requests through brokers",
       number([](int64_t v, SwarmOptions& o) { o.cluster.relay = v != 0; })},
      {"schemas", "1: a schema registry, and a topic that validates",
       number([](int64_t v, SwarmOptions& o) {
         o.cluster.broker.registry.listener = v != 0 ? std::optional(Endpoint()) : std::nullopt;
       })},
      {"mirror", "1: a second cluster mirrors all topics",
       number([](int64_t v, SwarmOptions& o) { o.has_mirror = v != 0; })},
      {"tier", "1: topics are tiered, unless they are compacted",
       number([](int64_t v, SwarmOptions& o) { o.cluster.tier.enabled = v != 0; })},
      {"tier_switch_ms", "between switches of one topic's tiering, about; 0: none",
       number([](int64_t v, SwarmOptions& o) { o.cluster.tier.switch_every = milliseconds(v); })},
      {"store_outage_ms", "between outages of the object store, about; 0: none",
       number(
           [](int64_t v, SwarmOptions& o) { o.cluster.tier.between_outages = milliseconds(v); })},
      {"store_errors", "per thousand calls", number([](int64_t v, SwarmOptions& o) {
         o.cluster.tier.faults.errors_per_mille = static_cast<uint32_t>(v);
       })},
      {"store_put_errors", "per hundred PUTs", number([](int64_t v, SwarmOptions& o) {
         o.cluster.tier.faults.put_errors_percent = static_cast<uint32_t>(v);
       })},
      {"store_full", "per hundred outages", number([](int64_t v, SwarmOptions& o) {
         o.cluster.tier.full_percent = static_cast<uint32_t>(v);
       })},
      {"store_lost_objects", "per hundred uploads", number([](int64_t v, SwarmOptions& o) {
         o.cluster.tier.lost_objects_percent = static_cast<uint32_t>(v);
       })},
      {"store_lost_markers", "per hundred uploads", number([](int64_t v, SwarmOptions& o) {
         o.cluster.tier.lost_markers_percent = static_cast<uint32_t>(v);
       })},
      {"store_lost_manifests", "per hundred uploads", number([](int64_t v, SwarmOptions& o) {
         o.cluster.tier.lost_manifests_percent = static_cast<uint32_t>(v);
       })},
      {"store_delay_ms", "of a job that uses the store, at most",
       number([](int64_t v, SwarmOptions& o) {
         o.cluster.tier.faults.job_delay_max = milliseconds(v);
       })},
      {"topics", "how many stay",
       number([](int64_t v, SwarmOptions& o) { o.workload.topics = static_cast<int>(v); })},
      {"partitions", "of each topic",
       number([](int64_t v, SwarmOptions& o) { o.workload.partitions = static_cast<int>(v); }, 1)},
      {"producers", "how many",
       number([](int64_t v, SwarmOptions& o) { o.workload.producers = static_cast<int>(v); })},
      {"min_isr", "min.insync.replicas",
       number([](int64_t v, SwarmOptions& o) { o.workload.min_in_sync = static_cast<int>(v); })},
      {"churn", "0: no topics come and go",
       number([](int64_t v, SwarmOptions& o) { o.workload.churn = v != 0; })},
      {"churn_offsets", "1: a group commits offsets on those topics",
       number([](int64_t v, SwarmOptions& o) { o.workload.churn_offsets = v != 0; })},
      {"churn_undeletes", "1: those topics are undeleted once",
       number([](int64_t v, SwarmOptions& o) { o.workload.churn_undeletes = v != 0; })},
      {"groups", "how many consumer groups",
       number([](int64_t v, SwarmOptions& o) { o.workload.groups.groups = static_cast<int>(v); })},
      {"members", "of each group",
       number([](int64_t v, SwarmOptions& o) { o.workload.groups.members = static_cast<int>(v); })},
      {"consumer_percent", "of the last group's members use the consumer protocol",
       number([](int64_t v, SwarmOptions& o) {
         use_consumer_protocol(static_cast<uint32_t>(v), o.workload.groups, o.cluster.broker);
       })},
      {"restless", "0: members live on",
       number([](int64_t v, SwarmOptions& o) { o.workload.groups.restless = v != 0; })},
      {"operations", "of operators, by '+', or none; also turns moves off", set_operations},
      {"moves_every_ms", "about; 0: no partition moves", number([](int64_t v, SwarmOptions& o) {
         o.workload.moves.every = milliseconds(v);
         o.majority_first &= v == 0;
       })},
      {"decommissions", "1: moves also replace brokers; not with drain or wipe-broker",
       number([](int64_t v, SwarmOptions& o) { o.workload.moves.decommissions = v != 0; })},
      {"operations_every_ms", "about",
       number([](int64_t v, SwarmOptions& o) { o.workload.operators.every = milliseconds(v); }, 1)},
      {"spares", "controllers that do not vote yet", number([](int64_t v, SwarmOptions& o) {
         o.cluster.spare_controllers = static_cast<int>(v);
       })},
      {"risky", "partitions of the topic that allows unclean elections",
       number(
           [](int64_t v, SwarmOptions& o) { o.workload.risky.partitions = static_cast<int>(v); })},
      {"risky_min_isr", "of that topic",
       number(
           [](int64_t v, SwarmOptions& o) { o.workload.risky.min_in_sync = static_cast<int>(v); },
           1)},
      {"risky_unclean", "0: that topic allows none after all",
       number([](int64_t v, SwarmOptions& o) { o.workload.risky.unclean = v != 0; })},
      {"risky_trim_ms", "between trims of that topic, about; 0: none",
       number([](int64_t v, SwarmOptions& o) { o.workload.risky.trim_every = milliseconds(v); })},
      {"risky_compacted", "1: that topic is compacted",
       number([](int64_t v, SwarmOptions& o) { o.workload.risky.compacted = v != 0; })},
      {"risky_transactional", "1: that topic gets transactions",
       number([](int64_t v, SwarmOptions& o) { o.workload.risky.transactional = v != 0; })},
      {"segment_bytes", "of the topics that stay; 0: the default",
       number([](int64_t v, SwarmOptions& o) { o.workload.segment_bytes = static_cast<int>(v); })},
      {"retention_check_ms", "log.retention.check.interval.ms",
       number(
           [](int64_t v, SwarmOptions& o) { o.cluster.broker.retention_check = milliseconds(v); },
           1)},
      {"cleaners", "log.cleaner.threads",
       number([](int64_t v,
                 SwarmOptions& o) { o.cluster.broker.compaction_threads = static_cast<size_t>(v); },
              1)},
      {"compaction_rate", "log.cleaner.io.max.bytes.per.second",
       number([](int64_t v, SwarmOptions& o) { o.cluster.broker.compaction_bytes_per_second = v; },
              1)},
      {"compaction_pause_ms", "log.cleaner.backoff.ms",
       number(
           [](int64_t v, SwarmOptions& o) { o.cluster.broker.compaction_pause = milliseconds(v); },
           1)},
      {"trims", "partitions of the topic whose records are deleted",
       number(
           [](int64_t v, SwarmOptions& o) { o.workload.trims.partitions = static_cast<int>(v); })},
      {"transactional", "writers; 0: no transactions",
       number([](int64_t v, SwarmOptions& o) { o.transactions.writers = static_cast<int>(v); })},
      {"shares", "members; 0: no share group",
       number([](int64_t v, SwarmOptions& o) { o.shares.members = static_cast<int>(v); })},
      {"share_keys", "0: the share group does not order records",
       number([](int64_t v, SwarmOptions& o) { o.shares.keys = static_cast<int>(v); })},
      {"share_delay_ms", "share.delivery.delay.ms",
       number([](int64_t v, SwarmOptions& o) { o.shares.delay_ms = static_cast<int>(v); })},
      {"streams", "members; 0: no streams group",
       number([](int64_t v, SwarmOptions& o) { o.streams_members = static_cast<int>(v); })},
      {"version_2_percent", "of the transactional programs", number([](int64_t v, SwarmOptions& o) {
         o.transactions.version_2_percent = static_cast<uint32_t>(v);
       })},
      {"retention_ms", "of that topic; 0: for ever",
       number([](int64_t v, SwarmOptions& o) { o.workload.trims.retention = milliseconds(v); })},
      {"drift_ppm", "of the clocks, at most", number([](int64_t v, SwarmOptions& o) {
         o.cluster.clock_drift_ppm = static_cast<int32_t>(v);
       })},
      {"clock_offset_ms", "at most",
       number([](int64_t v, SwarmOptions& o) { o.cluster.clock_offset = milliseconds(v); })},
      {"pause_ms", "between a producer's batches",
       number(
           [](int64_t v, SwarmOptions& o) { o.workload.pause_between_batches = milliseconds(v); },
           1)},
      {"sync_us", "latency of the disks",
       number([](int64_t v, SwarmOptions& o) { o.cluster.sync_latency = microseconds(v); })},
      {"slow_percent", "of the frames are slow", number([](int64_t v, SwarmOptions& o) {
         o.cluster.network.slow_percent = static_cast<uint32_t>(v);
       })},
      {"breaks", "per million frames", number([](int64_t v, SwarmOptions& o) {
         o.cluster.network.breaks_per_million_frames = static_cast<uint32_t>(v);
       })},
      {"snapshot_bytes", "after which a controller makes a snapshot",
       number([](int64_t v, SwarmOptions& o) {
         o.cluster.snapshot_after_bytes = static_cast<uint64_t>(v);
       })},
      {"safety_ms", "length of the hectic phase",
       number([](int64_t v, SwarmOptions& o) { o.safety_phase = milliseconds(v); })},
      {"calm_ms", "length of the calm phase",
       number([](int64_t v, SwarmOptions& o) { o.calm_phase = milliseconds(v); })},
      {"between_faults_ms", "in the hectic phase",
       number([](int64_t v, SwarmOptions& o) { o.between_faults = milliseconds(v); }, 1)},
      {"fault_length_ms", "at most",
       number([](int64_t v, SwarmOptions& o) { o.fault_length_max = milliseconds(v); }, 1)},
      {"majority", "1: it is healed first, and works without the others",
       number([](int64_t v, SwarmOptions& o) { o.majority_first = v != 0; })},
      {"rollback", "of the controllers; 1: to the start, 2: by one tenure, 0: none",
       number([](int64_t v, SwarmOptions& o) {
         o.rollback = v == 0   ? Rollback::kNone
                      : v == 1 ? Rollback::kToStart
                               : Rollback::kToLastTenure;
       })},
      {"damaged_voter", "beyond the atlas, the one whose disk is damaged too; 0: none",
       number([](int64_t v, SwarmOptions& o) { o.damaged_voter = static_cast<int>(v); })},
      {"damaged_files", "only names with this suffix are damaged, such as .timeindex",
       [](const std::string& text, SwarmOptions& o) {
         o.damaged_suffix = text;
         return true;
       }},
      {"faults", "kinds, by '+', or none", set_faults},
      {"gray", "1: long faults of one link, disk or node, beside the others; after faults=",
       number([](int64_t v, SwarmOptions& o) {
         o.gray_faults.clear();
         if (v != 0) o.gray_faults = {Fault::kGrayLink, Fault::kGrayDisk, Fault::kFlap};
       })},
      {"demotes", "0: sick brokers are only reported",
       number([](int64_t v, SwarmOptions& o) { o.cluster.demotes = v != 0; })},
      {"keep", "of the planned faults only these numbers, by '+', or none", set_keep},
  };
  return settings;
}

}  // namespace

absl::Status apply_settings(std::string_view text, SwarmOptions& options) {
  if (text.empty()) return absl::OkStatus();
  for (const std::string& part :
       std::vector<std::string>(absl::StrSplit(absl::string_view(text.data(), text.size()), ','))) {
    const size_t equals = part.find('=');
    const std::string name = part.substr(0, equals);
    const std::string value = equals == std::string::npos ? "" : part.substr(equals + 1);
    const Setting* known = nullptr;
    for (const Setting& setting : settings()) {
      if (name == setting.name) known = &setting;
    }
    if (known == nullptr) {
      return absl::InvalidArgumentError(
          absl::StrCat("there is no setting '", name, "'; there are:\n", describe_settings()));
    }
    if (!known->set(value, options)) {
      return absl::InvalidArgumentError(
          absl::StrCat("setting ", name, " (", known->meaning, ") cannot be '", value, "'"));
    }
  }
  return absl::OkStatus();
}

std::string describe_settings() {
  std::string out;
  for (const Setting& setting : settings()) {
    absl::StrAppend(&out, "  ", setting.name, ": ", setting.meaning, "\n");
  }
  return out;
}

}  // namespace barnabas::simulation
