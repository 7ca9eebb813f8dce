#include "metadata/settings/move_settings.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <optional>
#include <string>
#include <utility>

#include "metadata/default_layers.h"
#include "metadata/settings/config_keys.h"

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
  const ConfigKey& row = *find_broker_key(key);
  const auto found = settings.find(key);
  int64_t rate = 0;
  assign_setting(row, found == settings.end() ? row.default_value : found->second, &rate);
  // A configured 0 becomes 1 byte/s, not "no limit": Kafka accepts 0 and copies almost nothing.
  return rate == INT64_MAX ? 0 : std::max<int64_t>(rate, 1);
}

BalanceSettings balance_settings(const Image& image) {
  return settings_from<BalanceSettings>(cluster_defaults(image.all_configs()));
}

}  // namespace barnabas::metadata
