#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <glog/logging.h>

#include <algorithm>

#include "broker/config/kafka_keys.h"
#include "cli/server/kafka_rules.h"
#include "common/config/foreign_keys.h"
#include "common/config/listener_keys.h"
#include "metadata/config_keys.h"

namespace barnabas::cli::server {
namespace {

constexpr char kElectionTimeoutKey[] = "controller.quorum.election.timeout.ms";
constexpr char kMinSessionKey[] = "group.min.session.timeout.ms";

struct ClampedKey {
  std::string_view name;
  int64_t least = INT64_MIN;  // a lower value stays an error
};

// Kafka takes a wider range for these. Other keys are never clamped: offsets.retention.minutes=-1
// must not become one minute. `least` is Kafka's minimum, except for the two marked keys.
constexpr ClampedKey kClampedKeys[] = {
    {"broker.session.timeout.ms"},
    {"connection.failed.authentication.delay.ms", 0},
    {"connections.max.idle.ms"},
    {"connections.max.reauth.ms"},
    {kElectionTimeoutKey, 0},
    {"default.replication.factor", 1},  // one replica is no safe guess
    {"group.initial.rebalance.delay.ms"},
    {"group.max.session.timeout.ms"},
    {kMinSessionKey},
    {"log.cleaner.backoff.ms", 0},
    {"log.cleaner.dedupe.buffer.size", 0},
    {"log.flush.interval.ms"},
    {"log.flush.scheduler.interval.ms"},
    {"log.retention.bytes"},
    {"log.retention.check.interval.ms", 1},
    {"log.retention.hours"},
    {"log.retention.minutes"},
    {"log.retention.ms"},
    {"max.connections", 0},
    {"max.incremental.fetch.session.cache.slots", 0},
    {"metadata.log.max.record.bytes.between.snapshots", 1},
    {"num.network.threads", 1},
    {"offset.metadata.max.bytes"},
    {"offsets.retention.check.interval.ms", 1},
    {"offsets.topic.num.partitions", 1},
    {"offsets.topic.segment.bytes", 1},
    {"producer.id.expiration.ms", 1},
    {"queued.max.request.bytes"},
    {"quota.window.num", 1},
    {"quota.window.size.seconds", 1},
    {"replica.fetch.max.bytes", 0},
    {"replica.fetch.response.max.bytes", 0},
    {"replica.fetch.wait.max.ms"},
    {"replica.lag.time.max.ms", 0},
    {"sasl.oauthbearer.clock.skew.seconds", 0},  // raising it would accept more tokens
    {"sasl.oauthbearer.jwks.endpoint.refresh.ms"},
    {"sasl.server.max.receive.size"},
    {"share.coordinator.state.topic.num.partitions", 1},
    {"share.coordinator.state.topic.segment.bytes", 1},
    {"socket.receive.buffer.bytes"},
    {"socket.request.max.bytes", 1},
    {"socket.send.buffer.bytes"},
    {"transaction.state.log.min.isr", 1},
    {"transaction.state.log.num.partitions", 1},
    {"transaction.state.log.segment.bytes", 1},
};

// The row with the key's range. A key in another unit has the minimum of its key in milliseconds.
const metadata::ConfigKey& row_of(std::string_view name) {
  for (const OtherUnit& unit : kOtherUnits) {
    if (unit.key == name) name = unit.into;
  }
  const metadata::ConfigKey* row = metadata::find_broker_key(name);
  if (row == nullptr) row = metadata::find_static_broker_key(name);
  if (row == nullptr) row = metadata::find_controller_key(name);
  CHECK(row != nullptr) << name;
  return *row;
}

int64_t number_within_range(const ConfigReader& reader, std::string_view name) {
  const metadata::ConfigKey& row = row_of(name);
  int64_t value = 0;
  if (!absl::SimpleAtoi(reader.text(name, row.default_value), &value)) return row.min;
  return std::clamp(value, row.min, row.max);
}

void clamp_number(ConfigReader& reader, const std::string& key, Properties& out) {
  const auto rule = std::ranges::find(kClampedKeys, broker::unprefixed_key(key), &ClampedKey::name);
  int64_t value = 0;
  if (rule == std::end(kClampedKeys) || !absl::SimpleAtoi(reader.text(key, ""), &value) ||
      value < rule->least) {
    return;
  }
  int64_t min = row_of(rule->name).min;
  int64_t max = row_of(rule->name).max;
  if (key == kElectionTimeoutKey) {
    min = 2 * number_within_range(reader, "controller.quorum.heartbeat.interval.ms");
  }
  if (key == kMinSessionKey) max = number_within_range(reader, "group.max.session.timeout.ms");
  const int64_t used = std::min(std::max(value, min), max);
  if (used == value) return;
  reader.warn(key, absl::StrCat(value, " is too ", value < used ? "low" : "high",
                                " for Barnabas, which uses ", used));
  rewrite(out, key, std::to_string(used));
}

void lower_default_min_session(ConfigReader& reader, Properties& out) {
  constexpr char kKey[] = "group.max.session.timeout.ms";
  const int64_t max = number_within_range(reader, kKey);
  if (reader.has(kMinSessionKey) || max >= number_within_range(reader, kMinSessionKey)) return;
  reader.warn(kKey, absl::StrCat("also lowers ", kMinSessionKey, " to ", max));
  rewrite(out, kMinSessionKey, std::to_string(max));
}

void adapt_cleaner_rate(ConfigReader& reader, Properties& out) {
  constexpr char kKey[] = "log.cleaner.io.max.bytes.per.second";
  double rate = 0;
  if (!absl::SimpleAtod(reader.text(kKey, ""), &rate) || rate >= 1) return;
  reader.warn(kKey, "ignored: a rate below 1 would stop compaction");
  out.erase(kKey);
}

void adapt_assignors(ConfigReader& reader, Properties& out) {
  constexpr char kKey[] = "group.consumer.assignors";
  const std::string package = "org.apache.kafka.coordinator.group.assignor.";
  std::vector<std::string> names;
  for (std::string name : reader.list(kKey)) {
    if (name == package + "UniformAssignor") name = "uniform";
    if (name == package + "RangeAssignor") name = "range";
    if (name.find('.') == std::string::npos) {
      names.push_back(name);
    } else {
      reader.warn(kKey, absl::StrCat(name, " is left out: Barnabas cannot load Java plugins"));
    }
  }
  if (names.empty()) return out.erase(kKey);
  rewrite(out, kKey, absl::StrJoin(names, ","));
}

void adapt_selector(ConfigReader& reader, Properties& out) {
  constexpr char kKey[] = "replica.selector.class";
  const std::string name = reader.text(kKey, "");
  if (name.find('.') == std::string::npos || name.ends_with(".RackAwareReplicaSelector") ||
      name.ends_with(".LeaderSelector")) {
    return;
  }
  reader.warn(kKey,
              "ignored: Barnabas cannot load Java plugins, so consumers read from the leader");
  out.erase(kKey);
}

void adapt_spellings(const ConfigReader& reader, Properties& out) {
  for (const char* key :
       {kProtocolMapKey, "controller.listener.names", "inter.broker.listener.name"}) {
    if (reader.has(key)) rewrite(out, key, absl::AsciiStrToUpper(reader.text(key, "")));
  }
  constexpr char kPolicy[] = "group.consumer.migration.policy";
  if (reader.has(kPolicy)) rewrite(out, kPolicy, absl::AsciiStrToLower(reader.text(kPolicy, "")));
}

}  // namespace

void adapt_values(ConfigReader& reader, Properties& out) {
  for (const auto& [key, entry] : reader.properties().entries()) {
    clamp_number(reader, key, out);
    if (broker::unprefixed_key(key) == "ssl.enabled.protocols" && reader.list(key).empty()) {
      rewrite(out, key, std::string(row_of("ssl.enabled.protocols").default_value));
    }
  }
  lower_default_min_session(reader, out);
  adapt_cleaner_rate(reader, out);
  adapt_assignors(reader, out);
  adapt_selector(reader, out);
  adapt_spellings(reader, out);
}

}  // namespace barnabas::cli::server
