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
#include "metadata/settings/config_keys.h"

namespace barnabas::cli::server {
namespace {

constexpr char kElectionTimeoutKey[] = "controller.quorum.election.timeout.ms";
constexpr char kMinSessionKey[] = "group.min.session.timeout.ms";

// The row with the key's range, or null. A key in another unit has that of its key in milliseconds.
const ConfigKey* find_range_row(std::string_view name) {
  for (const OtherUnit& unit : kOtherUnits) {
    if (unit.key == name) name = unit.into;
  }
  const ConfigKey* row = metadata::find_broker_key(name);
  if (row == nullptr) row = metadata::find_static_broker_key(name);
  return row != nullptr ? row : metadata::find_controller_key(name);
}

const ConfigKey& row_of(std::string_view name) {
  const ConfigKey* const row = find_range_row(name);
  CHECK(row != nullptr) << name;
  return *row;
}

int64_t number_within_range(const ConfigReader& reader, std::string_view name) {
  const ConfigKey& row = row_of(name);
  int64_t value = 0;
  if (!absl::SimpleAtoi(reader.text(name, row.default_value), &value)) return row.min;
  return std::clamp(value, row.min, row.max);
}

// Only a key with a kafka_min is clamped: offsets.retention.minutes=-1 must not become one minute.
void clamp_number(ConfigReader& reader, const std::string& key, Properties& out) {
  const ConfigKey* const row = find_range_row(broker::unprefixed_key(key));
  int64_t value = 0;
  if (row == nullptr || !row->kafka_min.has_value() ||
      !absl::SimpleAtoi(reader.text(key, ""), &value) || value < *row->kafka_min) {
    return;
  }
  int64_t min = row->min;
  int64_t max = row->max;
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
