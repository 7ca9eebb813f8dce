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

// Who may change it while brokers run.
enum class KeyChange {
  kFile,     // nobody: a broker reads it from its file when it starts
  kCluster,  // for all brokers, or for a topic
  kBroker,   // also for one broker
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
  bool has_effect = true;         // false: accepted, stored and shown, means nothing here
  KeyChange change = KeyChange::kCluster;
};

int32_t kafka_type(KeyType type);  // as DescribeConfigs numbers it
std::string_view type_name(KeyType type);
// "0 or more", "1 to 100", "one of durable, replicated", "true or false", "any".
std::string allowed_values(const ConfigKey& key);

// The value as Kafka reads it, and as it is kept: without space around it or around the parts of a
// list, true and false in lower case. Clients compare what DescribeConfigs answers letter by
// letter.
std::string tidied(const ConfigKey& key, std::string_view value);

absl::Span<const ConfigKey> topic_keys();
const ConfigKey* find_topic_key(std::string_view name);
// OK, or a sentence that names key, value and what is allowed, with the nearest key if unknown.
absl::Status check_topic_config(std::string_view key, std::string_view value);

// Of a consumer group or share group. See group_settings.h.
absl::Span<const ConfigKey> group_keys();
const ConfigKey* find_group_key(std::string_view name);
absl::Status check_group_config(std::string_view key, std::string_view value);

// Defaults of all brokers (resource type broker, name "") that may be changed while they run: the
// synonyms of topic and group keys, and those of topics that are created without saying how.
absl::Span<const ConfigKey> broker_keys();
const ConfigKey* find_broker_key(std::string_view name);
absl::Status check_broker_config(std::string_view key, std::string_view value);
// Of one broker (resource type broker, name "3"), before the default of all: FailedPrecondition for
// a key that exists and may not differ between brokers, or is read from the file only.
absl::Status check_one_broker_config(std::string_view key, std::string_view value);

// What stands in a broker's own file. Those with KeyChange::kBroker can also be changed while it
// runs, for that broker alone; what they may be, metadata/advertised.h says.
absl::Span<const ConfigKey> static_broker_keys();
const ConfigKey* find_static_broker_key(std::string_view name);

// What stands in a controller's own file, and in no broker's.
absl::Span<const ConfigKey> controller_keys();
const ConfigKey* find_controller_key(std::string_view name);

// The effective settings of a topic: its own, else the defaults that default_layers.h resolves.
struct TopicSettings {
  int32_t min_in_sync_replicas = 1;
  int32_t max_message_bytes = 1'048'588;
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

  bool operator==(const TopicSettings&) const = default;
};
// As controllers see them: of the brokers' files, only shared keys count.
TopicSettings topic_settings(const Image& image, std::string_view topic);
// On one broker, with the file that it has published, or with the topic defaults in `file`.
TopicSettings topic_settings(const Image& image, std::string_view topic, BrokerId broker);
TopicSettings topic_settings(const Image& image, std::string_view topic, BrokerId broker,
                             const ConfigMap& file);
// The same for a topic that does not exist yet, or would be changed: `own` are its own settings,
// `defaults` those of all brokers.
TopicSettings topic_settings(const ConfigMap& own, const ConfigMap& defaults);
// OK, or which two of the new ones cannot hold together. What was so already, by a change of the
// defaults say, is no reason to refuse another change.
absl::Status check_together(const TopicSettings& before, const TopicSettings& after);
// Of min.insync.replicas: what a partition with so many replicas can ask for.
int32_t effective_min_in_sync(const TopicSettings& settings, size_t replicas);

// What a topic gets that is created without saying it: num.partitions, default.replication.factor.
int32_t default_partitions(const Image& image);
int32_t default_replication_factor(const Image& image);

}  // namespace barnabas::metadata
