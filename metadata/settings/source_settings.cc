#include "metadata/settings/source_settings.h"

#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include "common/status.h"
#include "common/utf8.h"
#include "metadata/mirrors.h"
#include "metadata/settings/config_keys.h"

namespace barnabas::metadata {
namespace {

constexpr size_t kMaxSourceValueBytes = 100;
constexpr char kUnlimitedMs[] = "9223372036854775807";
constexpr char kTimestampAfterKey[] = "message.timestamp.after.max.ms";
constexpr char kTimestampBeforeKey[] = "message.timestamp.before.max.ms";
constexpr char kTimestampDifferenceKey[] = "message.timestamp.difference.max.ms";

struct Equivalent {
  std::string_view key;
  const char* value;
};

// Redpanda turns a setting off with a negative number, and Kafka some.
constexpr Equivalent kOfNegative[] = {{"delete.retention.ms", kUnlimitedMs},
                                      {"max.compaction.lag.ms", kUnlimitedMs},
                                      {kTimestampAfterKey, kUnlimitedMs},
                                      {kTimestampBeforeKey, kUnlimitedMs},
                                      {"min.cleanable.dirty.ratio", "0"},
                                      {"min.compaction.lag.ms", "0"},
                                      {"retention.bytes", "-1"},
                                      {"retention.ms", "-1"},
                                      {"segment.ms", kUnlimitedMs}};
// Of Redpanda's "none". It keeps the producer's codec, whatever compression.type says.
constexpr Equivalent kOfNone[] = {{"cleanup.policy", ""}, {"compression.type", "producer"}};

std::string equivalent_of(const ConfigKey& key, const std::string& value) {
  double number = 0;
  const bool is_number = absl::SimpleAtod(value, &number);
  for (const Equivalent& one : kOfNegative) {
    if (one.key == key.name && is_number && number < 0) return one.value;
  }
  for (const Equivalent& one : kOfNone) {
    if (one.key == key.name && value == "none") return one.value;
  }
  if (key.name == "segment.ms" && value == "0") return "1";
  // Redpanda's sizes may exceed 32 bits.
  const bool is_size = key.name == "segment.bytes" || key.name == "max.message.bytes";
  return is_size && is_number && number > INT32_MAX ? absl::StrCat(INT32_MAX) : value;
}

std::string described_value(const ConfigMap& described, const std::string& key,
                            const std::string& if_absent) {
  const auto found = described.find(key);
  return found == described.end() ? if_absent : found->second;
}

// Kafka 3.6 split the difference in two, and until 4.0 it stands in for a half that has no limit. A
// source without any of these keys accepts every timestamp.
ConfigMap with_timestamp_limits(ConfigMap described) {
  for (const char* key : {kTimestampAfterKey, kTimestampBeforeKey}) {
    if (described_value(described, key, kUnlimitedMs) != kUnlimitedMs) continue;
    const std::string limit = described_value(described, kTimestampDifferenceKey, kUnlimitedMs);
    described[key] = limit;
  }
  return described;
}

}  // namespace

std::vector<std::string_view> source_keys() {
  std::vector<std::string_view> keys(mirrored_keys().begin(), mirrored_keys().end());
  keys.emplace_back(kTimestampDifferenceKey);
  return keys;
}

absl::StatusOr<TranslatedSettings> translate_source_settings(const ConfigMap& described) {
  TranslatedSettings out;
  for (const auto& [name, text] : with_timestamp_limits(described)) {
    if (!is_mirrored_key(name)) continue;
    if (text.size() > kMaxSourceValueBytes || !is_utf8(text)) {
      return absl::InvalidArgumentError(
          absl::StrCat("The value of '", name, "' is too long, or is not UTF-8."));
    }
    const ConfigKey& key = *find_topic_key(name);
    const std::string value = equivalent_of(key, normalized_value(key, text));
    RETURN_IF_ERROR(check_topic_config(name, value));
    out.values[name] = value;
    if (!described.contains(name) || value != normalized_value(key, described.at(name))) {
      out.changed.insert(name);
    }
  }
  RETURN_IF_ERROR(check_setting_conflicts(TopicSettings(), topic_settings(out.values, {})));
  return out;
}

int64_t source_tombstone_ms(const ConfigMap& described) {
  const std::string key = "delete.retention.ms";
  int64_t ms = 0;
  const bool expires =
      absl::StrContains(described_value(described, "cleanup.policy", ""), "compact") &&
      absl::SimpleAtoi(equivalent_of(*find_topic_key(key), described_value(described, key, "")),
                       &ms);
  return expires ? ms : INT64_MAX;
}

}  // namespace barnabas::metadata
