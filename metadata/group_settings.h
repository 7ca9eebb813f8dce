// The effective settings of a consumer, share or streams group: its own (Kafka's GROUP config
// resource), else the broker-level default (default_layers.h). A group's own value is clamped to
// the group.*.min.* and group.*.max.* bounds. Settings may exist before and after their group.
//
// Resolving takes microseconds: keep the result until affects_group_settings() is true.

#pragma once

#include <absl/status/status.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "metadata/image.h"

namespace barnabas::metadata {

inline constexpr size_t kMaxConfiguredGroups = 10'000;
inline constexpr size_t kMaxConfiguredGroupNameBytes = 1024;
inline constexpr size_t kMaxGroupSettingBytes = 255;

inline constexpr char kDeadLetterTopicKey[] = "errors.deadletterqueue.topic.name";  // of a group
inline constexpr char kDeadLetterCopyKey[] = "errors.deadletterqueue.copy.record.enable";
inline constexpr char kDeadLetterEnableKey[] = "errors.deadletterqueue.group.enable";  // of a topic
inline constexpr char kDeadLetterCreateKey[] = "errors.deadletterqueue.auto.create.topics.enable";
inline constexpr char kDeadLetterPrefixKey[] = "errors.deadletterqueue.topic.name.prefix";

struct ConsumerGroupSettings {
  std::chrono::milliseconds session_timeout{45'000};
  std::chrono::milliseconds heartbeat_interval{5000};   // less than session_timeout
  std::chrono::milliseconds assignment_interval{1000};  // between two target assignments, at least

  // The same for all groups.
  int32_t max_size = INT32_MAX;                               // group.consumer.max.size
  std::vector<std::string> assignors = {"uniform", "range"};  // never empty; default first
  bool may_upgrade = true;    // group.consumer.migration.policy: from the classic protocol
  bool may_downgrade = true;  // and back to it

  bool operator==(const ConsumerGroupSettings&) const = default;
};

struct StreamsGroupSettings {
  std::chrono::milliseconds session_timeout{45'000};
  std::chrono::milliseconds heartbeat_interval{5000};  // less than session_timeout
  std::chrono::milliseconds assignment_interval{1000};
  std::chrono::milliseconds initial_rebalance_delay{3000};
  std::chrono::milliseconds task_offset_interval{60'000};
  int64_t acceptable_recovery_lag = 10'000;
  int32_t standby_replicas = 0;
  std::vector<std::string> rack_tags = {};  // streams.rack.aware.assignment.tags
  int32_t max_size = INT32_MAX;             // group.streams.max.size

  bool operator==(const StreamsGroupSettings&) const = default;
};

// share.auto.offset.reset
struct ShareOffsetReset {
  enum class Kind { kLatest, kEarliest, kByDuration };
  Kind kind = Kind::kLatest;
  std::chrono::milliseconds duration{0};  // for kByDuration: how far before now to start

  bool operator==(const ShareOffsetReset&) const = default;
};

// After its n-th failed delivery a record waits min(initial * multiplier^(n-1), max), less a random
// share of at most `jitter`.
struct RetryBackoff {
  std::chrono::milliseconds initial{0};  // 0: no wait, as in Kafka
  double multiplier = 2;
  std::chrono::milliseconds max{300'000};
  double jitter = 0.2;  // 0 to 1

  bool operator==(const RetryBackoff&) const = default;
};

struct ShareGroupSettings {
  std::chrono::milliseconds session_timeout{45'000};
  std::chrono::milliseconds heartbeat_interval{5000};  // less than session_timeout
  std::chrono::milliseconds record_lock_duration{30'000};
  int32_t delivery_count_limit = 5;  // fits int16_t
  int32_t partition_max_record_locks = 2000;
  // Records of one partition that may wait for a retry without holding up later records.
  int32_t partition_max_waiting_records = 10'000;
  ShareOffsetReset auto_offset_reset = {};
  bool read_committed = false;  // share.isolation.level
  bool renew_enabled = true;    // share.renew.acknowledge.enable
  RetryBackoff retry = {};
  std::string dead_letter_topic = {};  // empty: none. See check_dead_letter_topic()
  bool copy_dead_letters = false;      // with key, value and headers; false: context headers only

  // The same for all groups.
  bool creates_dead_letter_topic = false;
  int32_t max_size = 200;             // group.share.max.size
  int32_t max_share_sessions = 2000;  // group.share.max.share.sessions, per broker

  bool operator==(const ShareGroupSettings&) const = default;
};

// On the broker whose file has the defaults `file` (BrokerConfig::topic_defaults).
ConsumerGroupSettings consumer_group_settings(const Image& image, std::string_view group,
                                              BrokerId broker, const ConfigMap& file);
ShareGroupSettings share_group_settings(const Image& image, std::string_view group, BrokerId broker,
                                        const ConfigMap& file);
StreamsGroupSettings streams_group_settings(const Image& image, std::string_view group,
                                            BrokerId broker, const ConfigMap& file);
// `own` is the kGroup resource, and `defaults` comes from broker_defaults().
ConsumerGroupSettings consumer_group_settings(const ConfigMap& own, const ConfigMap& defaults);
ShareGroupSettings share_group_settings(const ConfigMap& own, const ConfigMap& defaults);
StreamsGroupSettings streams_group_settings(const ConfigMap& own, const ConfigMap& defaults);

// Whether the settings of any group may have changed.
bool affects_group_settings(const Delta& delta);

// OK if a broker may write dead letters to this topic now: it exists, is not internal and has
// errors.deadletterqueue.group.enable=true. The error is a sentence for the operator.
absl::Status check_dead_letter_topic(const Image& image, std::string_view topic);

// "earliest", "latest" or "by_duration:PnDTnHnMn.nS".
std::optional<ShareOffsetReset> parse_share_offset_reset(std::string_view text);

// Checks that the level which this topic, group or broker key needs is finalized.
absl::Status check_group_feature_key_allowed(const Image& image, std::string_view key);
// Checks the values that differ from `before` against the bounds in `defaults`, and each other.
absl::Status check_group_settings(const ConfigMap& before, const ConfigMap& after,
                                  const ConfigMap& defaults);

}  // namespace barnabas::metadata
