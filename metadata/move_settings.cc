#include "metadata/move_settings.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <optional>
#include <string>
#include <utility>

#include "metadata/config_keys.h"
#include "metadata/default_layers.h"
#include "metadata/feature_levels.h"

namespace barnabas::metadata {
namespace {

auto replica_entries(std::string_view list) {
  return absl::StrSplit(absl::string_view(list.data(), list.size()), ',', absl::SkipWhitespace());
}

// (partition, broker)
std::optional<std::pair<int32_t, int32_t>> parse_replica(absl::string_view entry) {
  const size_t colon = entry.find(':');
  std::pair<int32_t, int32_t> out;
  if (colon == absl::string_view::npos || !absl::SimpleAtoi(entry.substr(0, colon), &out.first) ||
      !absl::SimpleAtoi(entry.substr(colon + 1), &out.second) || out.first < 0 || out.second < 0) {
    return std::nullopt;
  }
  return out;
}

std::string broker_setting(const ConfigMap& settings, const char* key) {
  const auto found = settings.find(key);
  return found == settings.end() ? std::string(find_broker_key(key)->default_value) : found->second;
}

int64_t broker_number(const ConfigMap& settings, const char* key) {
  int64_t value = 0;
  return absl::SimpleAtoi(broker_setting(settings, key), &value) ? value : 0;
}

}  // namespace

absl::Status check_throttled_replicas(std::string_view key, std::string_view value) {
  if ((key != kLeaderThrottledReplicas && key != kFollowerThrottledReplicas) || value == "*") {
    return absl::OkStatus();
  }
  for (const absl::string_view entry : replica_entries(value)) {
    if (parse_replica(entry).has_value()) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("Invalid entry '", entry.substr(0, 80), "' in '", std::string(key),
                     "': expected PARTITION:BROKER pairs separated by commas, or a single *."));
  }
  return absl::OkStatus();
}

// An earlier release stored the lists unchecked, so malformed entries are skipped.
ThrottledPartitions::ThrottledPartitions(std::string_view list, BrokerId broker)
    : all_(list == "*") {
  for (const absl::string_view entry : replica_entries(list)) {
    const auto replica = parse_replica(entry);
    if (replica.has_value() && replica->second == broker.value()) listed_.insert(replica->first);
  }
}

int64_t throttled_rate(const ConfigMap& settings, const char* key) {
  const int64_t rate = broker_number(settings, key);
  // A configured 0 becomes 1 byte/s, not "no limit": Kafka accepts 0 and copies almost nothing.
  return rate == INT64_MAX ? 0 : std::max<int64_t>(rate, 1);
}

BalanceSettings balance_settings(const Image& image) {
  const ConfigMap settings = cluster_defaults(image.all_configs());
  return {
      .continuous = broker_setting(settings, "balance.continuous.enable") == "true",
      .interval =
          std::chrono::milliseconds(broker_number(settings, "balance.continuous.interval.ms")),
      .continuous_throttle = broker_number(settings, "balance.continuous.throttled.rate"),
      .max_moves_per_broker = broker_number(settings, "balance.max.moves.per.broker"),
      .disk_reserve_bytes = broker_number(settings, "balance.disk.reserve.bytes"),
  };
}

bool is_balance_key(std::string_view key) { return key.starts_with("balance."); }

absl::Status check_move_key_allowed(const Image& image, std::string_view key) {
  const bool is_new = is_balance_key(key) || key == kLeaderThrottledRate ||
                      key == kFollowerThrottledRate || key == kLogDirThrottledRate ||
                      key == kCordonedLogDirs;
  const Level level = key == kCordonedLogDirs ? Level::kLogDirectories : Level::kReassignments;
  if (!is_new || is_finalized(image, level)) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(std::string(key), " needs metadata.version ",
                                                    static_cast<int32_t>(level),
                                                    "; run 'barnabas upgrade finalize' first."));
}

}  // namespace barnabas::metadata
