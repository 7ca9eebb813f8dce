// The tables of all configuration keys, sorted by name, and the checks of their values. The rows
// come from the structs that declare them (common/setting.h).

#pragma once

#include <absl/status/status.h>
#include <absl/status/statusor.h>
#include <absl/types/span.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "common/setting.h"
#include "metadata/image.h"
#include "metadata/settings/topic_settings.h"

namespace barnabas::metadata {

int32_t kafka_type(KeyType type);  // the config type code in DescribeConfigs
std::string_view type_name(KeyType type);
// "0 or more", "1 to 100", "one of durable, replicated", "true or false", "any".
std::string allowed_values(const ConfigKey& key);

// Normalizes a value as Kafka does: trims the value and its list items, and lowercases booleans.
// This form is stored, because clients compare DescribeConfigs responses as exact strings.
std::string normalized_value(const ConfigKey& key, std::string_view value);

absl::Span<const ConfigKey> topic_keys();
const ConfigKey* find_topic_key(std::string_view name);
// An error names the key, the value and the allowed values, or suggests the nearest known key.
absl::Status check_topic_config(std::string_view key, std::string_view value);

// The keys of consumer, share and streams groups. See group_settings.h.
absl::Span<const ConfigKey> group_keys();
const ConfigKey* find_group_key(std::string_view name);
absl::Status check_group_config(std::string_view key, std::string_view value);

// The keys of a subscription to client metrics. See client_metrics.h.
absl::Span<const ConfigKey> client_metrics_keys();
const ConfigKey* find_client_metrics_key(std::string_view name);
absl::Status check_client_metrics_config(std::string_view key, std::string_view value);

// Dynamic cluster-wide defaults (resource type broker, name ""): the broker-level synonyms of topic
// and group keys, and broker-only keys such as num.partitions.
absl::Span<const ConfigKey> broker_keys();
const ConfigKey* find_broker_key(std::string_view name);
absl::Status check_broker_config(std::string_view key, std::string_view value);
// Checks one broker's override (resource type broker, name "3") of a cluster-wide default. Returns
// FailedPrecondition for a known key that must be equal on all brokers, or is file-only.
absl::Status check_one_broker_config(std::string_view key, std::string_view value);

// The keys of a broker's properties file. Keys with KeyChange::kBroker can also be changed at
// runtime for one broker; metadata/rules/advertised.h validates their values.
absl::Span<const ConfigKey> static_broker_keys();
const ConfigKey* find_static_broker_key(std::string_view name);

// The keys that only a controller's properties file has.
absl::Span<const ConfigKey> controller_keys();
const ConfigKey* find_controller_key(std::string_view name);

// The controllers' view: it takes only the shared keys from the brokers' files.
TopicSettings topic_settings(const Image& image, std::string_view topic);
// One broker's view, based on the file that it has published, or on the topic defaults in `file`.
TopicSettings topic_settings(const Image& image, std::string_view topic, BrokerId broker);
TopicSettings topic_settings(const Image& image, std::string_view topic, BrokerId broker,
                             const ConfigMap& file);
// For a topic that is about to be created or changed. `own` holds the topic's settings, and
// `defaults` the cluster-wide defaults.
TopicSettings topic_settings(const ConfigMap& own, const ConfigMap& defaults);
// Fails if two settings in `after` contradict each other. A conflict that `before` already has, for
// example after a change of the defaults, does not block other changes.
absl::Status check_setting_conflicts(const TopicSettings& before, const TopicSettings& after);
// min.insync.replicas, capped at the partition's replica count.
int32_t effective_min_in_sync(const TopicSettings& settings, size_t replicas);

// Stores the values in `defaults` of the broker keys that `Settings` declares.
template <class Settings>
Settings settings_from(const ConfigMap& defaults) {
  Settings settings;
  for (const auto& [key, field] : declared_settings(settings)) {
    const auto found = defaults.find(std::string(key.name));
    if (field.has_value() && found != defaults.end()) assign_setting(key, found->second, *field);
  }
  return settings;
}

// The defaults for new topics: num.partitions and default.replication.factor.
int32_t default_partitions(const Image& image);
int32_t default_replication_factor(const Image& image);

}  // namespace barnabas::metadata
