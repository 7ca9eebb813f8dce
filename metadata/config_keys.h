// Every configuration key that exists, declared once (key_tables.h): parsing, validation,
// documentation, DescribeConfigs and `barnabas config explain` all read it
// (docs/guide/operations.md).

#pragma once

#include <absl/status/status.h>
#include <absl/status/statusor.h>
#include <absl/types/span.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "metadata/image.h"

namespace barnabas::metadata {

enum class KeyType { kBool, kString, kInt, kLong, kDouble, kList, kPassword };  // kInt: 32 bits

// The scope in which a key can be changed while brokers run.
enum class KeyChange {
  kFile,     // none: a broker reads the key from its file at startup
  kCluster,  // for all brokers, or for a topic
  kBroker,   // also for one broker; a key of the file only for one broker
  kRuntime,  // a key of the file, for all brokers or for one (runtime_keys.h)
};

struct ConfigKey {
  std::string_view name;
  KeyType type;
  std::string_view default_value;
  std::string_view documentation;
  std::string_view broker_key;  // topics, groups: broker-level synonym, empty: none
  int64_t min = INT64_MIN;
  int64_t max = INT64_MAX;
  std::string_view allowed = {};  // comma separated, for enumerations; empty: any
  bool has_effect = true;         // false: accepted, stored and shown, but otherwise ignored
  KeyChange change = KeyChange::kCluster;
};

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
// runtime for one broker; metadata/advertised.h validates their values.
absl::Span<const ConfigKey> static_broker_keys();
const ConfigKey* find_static_broker_key(std::string_view name);

// The keys that only a controller's properties file has.
absl::Span<const ConfigKey> controller_keys();
const ConfigKey* find_controller_key(std::string_view name);

inline constexpr int64_t kAsTotalRetention = -2;  // of local.retention.ms and .bytes
inline constexpr int32_t kNoDecompressedLimit = 2'147'483'639;

// The effective settings of a topic: its own, else the defaults that default_layers.h resolves.
struct TopicSettings {
  int32_t min_in_sync_replicas = 1;
  int32_t max_message_bytes = 1'048'588;
  int32_t max_decompressed_bytes = kNoDecompressedLimit;
  int64_t segment_bytes = int64_t{1} << 30;
  int64_t segment_ms = 604'800'000;
  int64_t segment_jitter_ms = 0;
  int64_t file_delete_delay_ms = 60'000;
  int64_t retention_ms = 604'800'000;
  int64_t retention_bytes = -1;
  bool compacted = false;  // cleanup.policy has "compact"
  bool deletes = true;     // cleanup.policy has "delete"
  double min_cleanable_dirty_ratio = 0.5;
  int64_t min_compaction_lag_ms = 0;
  int64_t max_compaction_lag_ms = INT64_MAX;
  int64_t delete_retention_ms = 86'400'000;
  bool log_append_time = false;
  int64_t timestamp_before_max_ms = INT64_MAX;
  int64_t timestamp_after_max_ms = 3'600'000;
  std::string compression_type = "producer";
  std::optional<int32_t> compression_level;  // of a codec that has levels
  bool unclean_leader_election = false;
  Durability durability = Durability::kDurable;  // acks.durability
  bool strict_validation = true;                 // produce.validation
  int32_t index_interval_bytes = 4096;
  int64_t flush_messages = INT64_MAX;
  int64_t flush_ms = INT64_MAX;
  bool tiered = false;             // remote.storage.enable
  bool copy_disabled = false;      // remote.log.copy.disable
  bool delete_on_disable = false;  // remote.log.delete.on.disable
  int64_t local_retention_ms = kAsTotalRetention;
  int64_t local_retention_bytes = kAsTotalRetention;
  int64_t copy_lag_ms = 0;      // remote.copy.lag.ms
  int64_t copy_lag_bytes = -1;  // remote.copy.lag.bytes

  bool operator==(const TopicSettings&) const = default;
};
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

// The defaults for new topics: num.partitions and default.replication.factor.
int32_t default_partitions(const Image& image);
int32_t default_replication_factor(const Image& image);

}  // namespace barnabas::metadata
