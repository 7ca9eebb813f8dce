#include "metadata/settings/config_keys.h"

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <glog/logging.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "common/config/access_config.h"
#include "common/limits/memory_config.h"
#include "common/nearest.h"
#include "common/status.h"
#include "common/tls_settings.h"
#include "metadata/default_layers.h"
#include "metadata/settings/broker_settings.h"
#include "metadata/settings/client_metrics.h"
#include "metadata/settings/controller_settings.h"
#include "metadata/settings/discarded_offsets.h"
#include "metadata/settings/group_settings.h"
#include "metadata/settings/move_settings.h"
#include "metadata/settings/runtime_keys.h"
#include "metadata/values/sickness.h"
#include "security/sasl/settings.h"

namespace barnabas::metadata {

namespace {

constexpr int64_t kIntMax = INT32_MAX;

absl::string_view absl_view(std::string_view text) { return {text.data(), text.size()}; }

// The rows of groups. Those with KeyChange::kCluster are broker keys.
std::vector<ConfigKey> group_rows() {
  return declared_keys<ConsumerGroupSettings, ShareGroupSettings, RetryBackoff,
                       StreamsGroupSettings>();
}

// The key of a topic or group has one value in the cluster, whatever the scope of its default.
std::vector<ConfigKey> resource_keys(std::vector<ConfigKey> rows) {
  for (ConfigKey& key : rows) key.change = KeyChange::kCluster;
  return rows;
}

std::vector<ConfigKey> make_group_keys() {
  std::vector<ConfigKey> rows = group_rows();
  std::erase_if(rows, is_for_all_groups);
  return resource_keys(std::move(rows));
}

std::vector<ConfigKey> make_broker_keys() {
  std::vector<ConfigKey> keys =
      declared_keys<NewTopicSettings, BalanceSettings, ThrottleKeys, DemotionSettings>();
  std::ranges::copy_if(group_rows(), std::back_inserter(keys), is_for_all_groups);
  for (const std::vector<ConfigKey>& rows : {declared_keys<TopicSettings>(), group_rows()}) {
    for (ConfigKey key : rows) {
      // A broker key whose type differs from the group key's has a row of its own.
      const bool has_row = std::ranges::count(keys, key.broker_key, &ConfigKey::name) > 0;
      if (key.broker_key.empty() || has_row) continue;
      key.name = std::exchange(key.broker_key, {});
      if (key.change == KeyChange::kFile) key.change = KeyChange::kCluster;
      keys.push_back(key);
    }
  }
  return keys;
}

// The result lives as long as the process.
absl::Span<const ConfigKey> sorted_table(std::vector<ConfigKey> keys) {
  std::ranges::sort(keys, {}, &ConfigKey::name);
  const auto twice = std::ranges::adjacent_find(keys, {}, &ConfigKey::name);
  CHECK(twice == keys.end()) << twice->name << " is declared twice";
  ConfigKey* const table = new ConfigKey[keys.size()];
  std::ranges::copy(keys, table);
  return {table, keys.size()};
}

const ConfigKey* find(absl::Span<const ConfigKey> keys, std::string_view name) {
  const auto found = std::ranges::lower_bound(keys, name, {}, &ConfigKey::name);
  return found != keys.end() && found->name == name ? &*found : nullptr;
}

absl::Status unknown_key(absl::Span<const ConfigKey> keys, std::string_view what,
                         std::string_view name) {
  // No key is this long, and a longer name would make the edit distances expensive.
  const std::string shown(name.substr(0, 80));
  const ConfigKey* nearest = nullptr;
  size_t best = 5;
  for (const ConfigKey& key : keys) {
    if (const size_t distance = edit_distance(shown, key.name); distance < best) {
      best = distance;
      nearest = &key;
    }
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "Unknown ", absl_view(what), " key '", shown, "'.",
      nearest == nullptr ? std::string()
                         : absl::StrCat(" Did you mean '", absl_view(nearest->name), "'?")));
}

absl::Status bad_value(const ConfigKey& key, std::string_view value, const std::string& wanted) {
  return absl::InvalidArgumentError(absl::StrCat("Invalid value '", absl_view(value.substr(0, 200)),
                                                 "' for '", absl_view(key.name), "': ", wanted,
                                                 "."));
}

absl::Status check_number(const ConfigKey& key, std::string_view value) {
  int64_t number = 0;
  const std::string text(absl::StripAsciiWhitespace(absl_view(value)));
  const bool is_int = key.type == KeyType::kInt;
  const int64_t max = is_int ? std::min(key.max, kIntMax) : key.max;
  const int64_t min = is_int ? std::max(key.min, int64_t{INT32_MIN}) : key.min;
  if (!absl::SimpleAtoi(text, &number)) {
    return bad_value(key, value, "a whole number is expected");
  }
  if (number < min || number > max) {
    return bad_value(key, value,
                     max == INT64_MAX ? absl::StrCat("it must be at least ", min)
                                      : absl::StrCat("it must be between ", min, " and ", max));
  }
  return absl::OkStatus();
}

absl::Status check_value(const ConfigKey& key, std::string_view value) {
  switch (key.type) {
    case KeyType::kInt:
    case KeyType::kLong:
      return check_number(key, value);
    case KeyType::kBool: {
      // Case-insensitive, as in Kafka.
      const std::string lower = absl::AsciiStrToLower(absl_view(value));
      if (lower != "true" && lower != "false") {
        return bad_value(key, value, "true or false is expected");
      }
      if (!key.allows(lower)) return bad_value(key, value, "only false is possible here");
      return absl::OkStatus();
    }
    case KeyType::kDouble: {
      double number = 0;
      if (!absl::SimpleAtod(absl_view(value), &number) || !key.is_in_range(number)) {
        return bad_value(key, value,
                         absl::StrCat("a number from ", key.min, " to ", key.max, " is expected"));
      }
      return absl::OkStatus();
    }
    case KeyType::kList:
      for (const std::string& part : split_setting_list(value)) {
        if (!key.allows(part)) {
          return bad_value(key, value,
                           absl::StrCat("each part must be one of ", absl_view(key.allowed)));
        }
      }
      return absl::OkStatus();
    case KeyType::kString:
    case KeyType::kPassword:
      if (!key.allows(value)) {
        return bad_value(key, value,
                         absl::StrCat("one of ", absl_view(key.allowed), " is expected"));
      }
      return absl::OkStatus();
  }
  return absl::OkStatus();
}

// Looks a topic setting up in the topic's own values, then the defaults, then the row. Values were
// validated before they were committed.
std::string_view topic_value(const ConfigKey& key, const ConfigMap& own,
                             const ConfigMap& defaults) {
  if (const auto found = own.find(std::string(key.name)); found != own.end()) return found->second;
  const auto found = defaults.find(std::string(key.broker_key));
  return found != defaults.end() ? found->second : key.default_value;
}

}  // namespace

int32_t kafka_type(KeyType type) {
  switch (type) {
    case KeyType::kBool:
      return 1;
    case KeyType::kString:
      return 2;
    case KeyType::kInt:
      return 3;
    case KeyType::kLong:
      return 5;
    case KeyType::kDouble:
      return 6;
    case KeyType::kList:
      return 7;
    case KeyType::kPassword:
      return 9;
  }
  return 0;
}

std::string_view type_name(KeyType type) {
  switch (type) {
    case KeyType::kBool:
      return "boolean";
    case KeyType::kString:
      return "string";
    case KeyType::kInt:
      return "int";
    case KeyType::kLong:
      return "long";
    case KeyType::kDouble:
      return "double";
    case KeyType::kList:
      return "list";
    case KeyType::kPassword:
      return "password";
  }
  return "";
}

std::string allowed_values(const ConfigKey& key) {
  if (key.type == KeyType::kBool) return key.allowed.empty() ? "true or false" : "only false";
  if (!key.allowed.empty()) {
    const std::string choices = absl::StrJoin(split_setting_list(key.allowed), ", ");
    return absl::StrCat(key.type == KeyType::kList ? "any of " : "one of ", choices);
  }
  const bool is_int = key.type == KeyType::kInt;
  if (!is_int && key.type != KeyType::kLong && key.type != KeyType::kDouble) return "any";
  const int64_t min = is_int ? std::max(key.min, int64_t{INT32_MIN}) : key.min;
  if (key.max == INT64_MAX || (is_int && key.max >= kIntMax)) return absl::StrCat(min, " or more");
  return absl::StrCat(min, " to ", key.max);
}

absl::Span<const ConfigKey> topic_keys() {
  static const auto kKeys = sorted_table(resource_keys(declared_keys<TopicSettings>()));
  return kKeys;
}

absl::Span<const ConfigKey> group_keys() {
  static const auto kKeys = sorted_table(make_group_keys());
  return kKeys;
}

absl::Span<const ConfigKey> broker_keys() {
  static const auto kKeys = sorted_table(make_broker_keys());
  return kKeys;
}

absl::Span<const ConfigKey> static_broker_keys() {
  static const auto kKeys =
      sorted_table(declared_keys<BrokerSettings, ClientLimits, TransactionSettings, ShareSettings,
                                 RemoteStorageSettings, AuthorizerConfig, AuditConfig, MemoryConfig,
                                 KeyStore, TrustStore, TlsSettings, MetricsTlsKeys,
                                 sasl::ServerSettings, sasl::ListenerSettings, sasl::TokenSettings,
                                 sasl::KerberosSettings, sasl::DelegationSettings, sasl::Login>());
  return kKeys;
}

absl::Span<const ConfigKey> controller_keys() {
  static const auto kKeys = sorted_table(declared_keys<ControllerSettings, ControllerTlsKeys>());
  return kKeys;
}

const ConfigKey* find_topic_key(std::string_view name) { return find(topic_keys(), name); }
const ConfigKey* find_group_key(std::string_view name) { return find(group_keys(), name); }
const ConfigKey* find_client_metrics_key(std::string_view name) {
  return find(client_metrics_keys(), name);
}
const ConfigKey* find_broker_key(std::string_view name) { return find(broker_keys(), name); }
const ConfigKey* find_static_broker_key(std::string_view name) {
  return find(static_broker_keys(), name);
}
const ConfigKey* find_controller_key(std::string_view name) {
  return find(controller_keys(), name);
}

std::string normalized_value(const ConfigKey& key, std::string_view value) {
  if (key.type == KeyType::kList) return absl::StrJoin(split_setting_list(value), ",");
  const std::string text(absl::StripAsciiWhitespace(absl_view(value)));
  return key.type == KeyType::kBool ? absl::AsciiStrToLower(text) : text;
}

absl::Status check_topic_config(std::string_view key, std::string_view value) {
  if (key == kDiscardDamagedOffsets) RETURN_IF_ERROR(parse_discarded_offsets(value).status());
  RETURN_IF_ERROR(check_throttled_replicas(key, value));
  const ConfigKey* found = find_topic_key(key);
  return found == nullptr ? unknown_key(topic_keys(), "topic configuration", key)
                          : check_value(*found, value);
}

absl::Status check_group_config(std::string_view key, std::string_view value) {
  const ConfigKey* found = find_group_key(key);
  if (found == nullptr) return unknown_key(group_keys(), "group configuration", key);
  if (value.size() > kMaxGroupSettingBytes) {
    return bad_value(*found, value, absl::StrCat("it exceeds ", kMaxGroupSettingBytes, " bytes"));
  }
  if (std::vector<std::string> parts = split_setting_list(value); found->type == KeyType::kList) {
    std::ranges::sort(parts);
    if (std::ranges::adjacent_find(parts) != parts.end()) {
      return bad_value(*found, value, "a name is listed twice");
    }
    if (!parts.empty() && std::cmp_not_equal(parts.size(), std::ranges::count(value, ',') + 1)) {
      return bad_value(*found, value, "a name is empty");
    }
  }
  if (key == "share.auto.offset.reset" && !parse_share_offset_reset(value).has_value()) {
    return bad_value(*found, value, "earliest, latest or by_duration:PnDTnHnMn.nS is expected");
  }
  return check_value(*found, value);
}

absl::Status check_client_metrics_config(std::string_view key, std::string_view value) {
  const ConfigKey* found = find_client_metrics_key(key);
  if (found == nullptr) return unknown_key(client_metrics_keys(), "client metrics", key);
  if (value.size() > kMaxClientMetricsValueBytes) {
    return bad_value(*found, value,
                     absl::StrCat("it exceeds ", kMaxClientMetricsValueBytes, " bytes"));
  }
  if (key == kClientMatchKey) RETURN_IF_ERROR(parse_client_match(value).status());
  return check_value(*found, value);
}

absl::Status check_broker_config(std::string_view key, std::string_view value) {
  if (const ConfigKey* runtime = find_runtime_key(key)) {
    if (runtime->name != key && runtime->has_effect) {
      return absl::FailedPreconditionError(
          absl::StrCat("'", absl_view(key), "' is a per-broker setting: set it for one broker."));
    }
    RETURN_IF_ERROR(check_value(*runtime, value));
    return check_runtime_value(key, value);
  }
  if (const std::string why = why_not_at_runtime(key); !why.empty()) {
    return absl::FailedPreconditionError(why);
  }
  if (const ConfigKey* of_file = find_static_broker_key(key)) {
    if (of_file->change == KeyChange::kBroker) {
      return absl::FailedPreconditionError(absl::StrCat(
          "'", absl_view(key),
          "' is a per-broker setting: set it for one broker (a broker resource with its "
          "id for a name)."));
    }
    return absl::FailedPreconditionError(
        absl::StrCat("'", absl_view(key),
                     "' is read when a broker starts: write it into that broker's file and "
                     "restart it."));
  }
  const ConfigKey* found = find_broker_key(key);
  return found == nullptr ? unknown_key(broker_keys(), "cluster-wide broker configuration", key)
                          : check_value(*found, value);
}

absl::Status check_one_broker_config(std::string_view key, std::string_view value) {
  const ConfigKey* of_file = find_static_broker_key(key);
  if (of_file != nullptr && of_file->change == KeyChange::kBroker) return absl::OkStatus();
  if (const ConfigKey* runtime = find_runtime_key(key)) {
    RETURN_IF_ERROR(check_value(*runtime, value));
    return check_runtime_value(key, value);
  }
  RETURN_IF_ERROR(check_broker_config(key, value));
  if (find_broker_key(key)->change != KeyChange::kCluster) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("'", absl_view(key),
                   "' must be the same on all brokers: set it for the cluster (a broker resource "
                   "with an empty name) or for a topic."));
}

absl::Status check_setting_conflicts(const TopicSettings& before, const TopicSettings& after) {
  const auto fits = [](const TopicSettings& settings) {
    return settings.min_compaction_lag_ms <= settings.max_compaction_lag_ms;
  };
  if (fits(after) || !fits(before)) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("min.compaction.lag.ms (", after.min_compaction_lag_ms,
                   ") is greater than max.compaction.lag.ms (", after.max_compaction_lag_ms,
                   "): change one of the two."));
}

TopicSettings topic_settings(const Image& image, std::string_view topic) {
  return topic_settings(configs_of(image.all_configs(), ResourceType::kTopic, topic),
                        cluster_defaults(image.all_configs()));
}

TopicSettings topic_settings(const Image& image, std::string_view topic, BrokerId broker) {
  return topic_settings(
      image, topic, broker,
      configs_of(image.all_configs(), ResourceType::kBrokerFile, std::to_string(broker.value())));
}

TopicSettings topic_settings(const Image& image, std::string_view topic, BrokerId broker,
                             const ConfigMap& file) {
  return topic_settings(configs_of(image.all_configs(), ResourceType::kTopic, topic),
                        broker_defaults(image.all_configs(), broker, file));
}

TopicSettings topic_settings(const ConfigMap& own, const ConfigMap& defaults) {
  const auto text = [&](const ConfigKey& key) { return topic_value(key, own, defaults); };
  TopicSettings settings;
  for (const auto& [key, field] : declared_settings(settings)) {
    if (field.has_value()) assign_setting(key, text(key), *field);
  }
  const std::vector<std::string> policies = split_setting_list(text(TopicSettings::kCleanupPolicy));
  settings.compacted = std::ranges::count(policies, "compact") > 0;
  settings.deletes = std::ranges::count(policies, "delete") > 0;
  settings.log_append_time = text(TopicSettings::kTimestampType) == "LogAppendTime";
  const ConfigKey* const level =
      find_topic_key(absl::StrCat("compression.", settings.compression_type, ".level"));
  if (level != nullptr) assign_setting(*level, text(*level), &settings.compression_level.emplace());
  // In Kafka, flush.messages=1 makes every replica sync before it acknowledges: that is `durable`.
  const bool replicated =
      text(TopicSettings::kAcksDurability) == "replicated" && settings.flush_messages > 1;
  settings.durability = replicated ? Durability::kReplicated : Durability::kDurable;
  settings.strict_validation = text(TopicSettings::kProduceValidation) == "strict";
  // A tiered topic cannot set cleanup.policy=compact, but a default may.
  settings.compacted &= !settings.tiered;
  return settings;
}

int32_t effective_min_in_sync(const TopicSettings& settings, size_t replicas) {
  return std::min(settings.min_in_sync_replicas, static_cast<int32_t>(replicas));
}

int32_t default_partitions(const Image& image) {
  return settings_from<NewTopicSettings>(cluster_defaults(image.all_configs())).partitions;
}
int32_t default_replication_factor(const Image& image) {
  return settings_from<NewTopicSettings>(cluster_defaults(image.all_configs())).replication_factor;
}

}  // namespace barnabas::metadata
