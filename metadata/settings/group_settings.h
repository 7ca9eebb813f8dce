// The effective settings of a consumer, share or streams group: its own (Kafka's GROUP config
// resource), else the broker-level default (default_layers.h). A group's own value is clamped to
// the group.*.min.* and group.*.max.* bounds. Settings may exist before and after their group.
//
// Each setting is one row (common/setting.h). A row with KeyChange::kCluster is a broker key, which
// is the same for all groups.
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

#include "common/setting.h"
#include "metadata/image.h"
#include "metadata/settings/topic_settings.h"

namespace barnabas::metadata {

inline constexpr size_t kMaxConfiguredGroups = 10'000;
inline constexpr size_t kMaxConfiguredGroupNameBytes = 1024;
inline constexpr size_t kMaxGroupSettingBytes = 255;

inline constexpr int64_t kMaxDeliveries = 1000;
inline constexpr int64_t kMaxTrackedRecords = 100'000;
inline constexpr int64_t kMaxLockMs = 3'600'000;

constexpr bool is_for_all_groups(const ConfigKey& row) { return row.change == KeyChange::kCluster; }

// In each kind's settings, heartbeat_interval is less than session_timeout.
struct ConsumerGroupSettings {
  SETTING(
      std::chrono::milliseconds, session_timeout, "consumer.session.timeout.ms", kInt, "45000",
      "Time without a heartbeat after which a member that uses the consumer protocol is removed.",
      .broker_key = "group.consumer.session.timeout.ms", .min = 1);
  SETTING(std::chrono::milliseconds, heartbeat_interval, "consumer.heartbeat.interval.ms", kInt,
          "5000", "Heartbeat interval of members that use the consumer protocol.",
          .broker_key = "group.consumer.heartbeat.interval.ms", .min = 1);
  SETTING(std::chrono::milliseconds, assignment_interval, "consumer.assignment.interval.ms", kInt,
          "1000", "Minimum time between two target assignments of a consumer group.",
          .broker_key = "group.consumer.assignment.interval.ms", .min = 0);
  SETTING_KEY(kAssignorOffload, "consumer.assignor.offload.enable", kBool, "true",
              "Whether assignments are computed on another thread. No effect.",
              .broker_key = "group.consumer.assignor.offload.enable", .has_effect = false);

  SETTING(int32_t, max_size, "group.consumer.max.size", kInt, "2147483647",
          "Maximum number of members in a group that uses the consumer protocol.", .min = 1,
          .change = KeyChange::kCluster);
  // Never empty: an empty value means the default.
  SETTING(std::vector<std::string>, assignors, "group.consumer.assignors", kList, "uniform,range",
          "Server-side assignors of consumer groups. The first is the default.",
          .allowed = "uniform,range", .change = KeyChange::kCluster);
  SETTING_KEY(
      kMigrationPolicy, "group.consumer.migration.policy", kString, "bidirectional",
      "Directions in which a live group may change between the classic and the consumer protocol.",
      .allowed = "bidirectional,upgrade,downgrade,disabled", .change = KeyChange::kCluster);
  bool may_upgrade = true;    // from the classic protocol
  bool may_downgrade = true;  // and back to it

  // The bounds of a group's own values.
  SETTING_KEY(kMaxAssignmentInterval, "group.consumer.max.assignment.interval.ms", kInt, "15000",
              "Upper bound of a group's consumer.assignment.interval.ms.", .min = 0,
              .change = KeyChange::kCluster);
  SETTING_KEY(kMaxHeartbeatInterval, "group.consumer.max.heartbeat.interval.ms", kInt, "15000",
              "Upper bound of a group's consumer.heartbeat.interval.ms.", .min = 1,
              .change = KeyChange::kCluster);
  SETTING_KEY(kMaxSessionTimeout, "group.consumer.max.session.timeout.ms", kInt, "60000",
              "Upper bound of a group's consumer.session.timeout.ms.", .min = 1,
              .change = KeyChange::kCluster);
  SETTING_KEY(kMinAssignmentInterval, "group.consumer.min.assignment.interval.ms", kInt, "0",
              "Lower bound of a group's consumer.assignment.interval.ms.", .min = 0,
              .change = KeyChange::kCluster);
  SETTING_KEY(kMinHeartbeatInterval, "group.consumer.min.heartbeat.interval.ms", kInt, "5000",
              "Lower bound of a group's consumer.heartbeat.interval.ms.", .min = 1,
              .change = KeyChange::kCluster);
  SETTING_KEY(kMinSessionTimeout, "group.consumer.min.session.timeout.ms", kInt, "45000",
              "Lower bound of a group's consumer.session.timeout.ms.", .min = 1,
              .change = KeyChange::kCluster);

  bool operator==(const ConsumerGroupSettings&) const = default;
};

struct StreamsGroupSettings {
  SETTING(std::chrono::milliseconds, session_timeout, "streams.session.timeout.ms", kInt, "45000",
          "Time without a heartbeat after which a streams group member is removed.",
          .broker_key = "group.streams.session.timeout.ms", .min = 1);
  SETTING(std::chrono::milliseconds, heartbeat_interval, "streams.heartbeat.interval.ms", kInt,
          "5000", "Heartbeat interval of streams group members. It is shorter during a rebalance.",
          .broker_key = "group.streams.heartbeat.interval.ms", .min = 1);
  SETTING(std::chrono::milliseconds, assignment_interval, "streams.assignment.interval.ms", kInt,
          "1000", "Minimum time between two target assignments of a streams group.",
          .broker_key = "group.streams.assignment.interval.ms", .min = 0);
  SETTING(std::chrono::milliseconds, initial_rebalance_delay, "streams.initial.rebalance.delay.ms",
          kInt, "3000",
          "How long an empty streams group waits for more members before its first assignment.",
          .broker_key = "group.streams.initial.rebalance.delay.ms", .min = 0);
  SETTING(std::chrono::milliseconds, task_offset_interval, "streams.task.offset.interval.ms", kInt,
          "60000",
          "How often the members of a streams group report the offsets of their local state.",
          .broker_key = "group.streams.task.offset.interval.ms", .min = 15000);
  SETTING(int64_t, acceptable_recovery_lag, "streams.acceptable.recovery.lag", kLong, "10000",
          "The lag at which a warm-up task counts as caught up. Members are told it, but get no "
          "warm-up tasks.",
          .broker_key = "group.streams.acceptable.recovery.lag", .min = 0);
  SETTING(int32_t, standby_replicas, "streams.num.standby.replicas", kInt, "0",
          "Standby copies of each stateful task of a streams group, each in another process.",
          .broker_key = "group.streams.num.standby.replicas", .min = 0);
  SETTING(std::vector<std::string>, rack_tags, "streams.rack.aware.assignment.tags", kList, "",
          "Client tags, such as zone, in which a standby should differ from the other copies of "
          "its task.",
          .broker_key = "group.streams.rack.aware.assignment.tags");
  SETTING_KEY(kAssignorName, "streams.assignor.name", kString, "sticky",
              "The task assignor of a streams group. No effect: there is only one.",
              .broker_key = "group.streams.assignors", .allowed = "sticky", .has_effect = false);
  SETTING_KEY(kAssignorOffload, "streams.assignor.offload.enable", kBool, "true",
              "Whether assignments are computed on another thread. No effect.",
              .broker_key = "group.streams.assignor.offload.enable", .has_effect = false);
  SETTING_KEY(kWarmupReplicas, "streams.num.warmup.replicas", kInt, "2",
              "Maximum number of warm-up tasks. No effect: there are none.",
              .broker_key = "group.streams.num.warmup.replicas", .min = 0, .max = 20,
              .has_effect = false);

  SETTING(int32_t, max_size, "group.streams.max.size", kInt, "2147483647",
          "Maximum number of members in a streams group.", .min = 1, .change = KeyChange::kCluster);
  SETTING_KEY(kAssignors, "group.streams.assignors", kList, "sticky",
              "Task assignors of streams groups. No effect: there is only one.",
              .allowed = "sticky", .has_effect = false, .change = KeyChange::kCluster);

  // The bounds of a group's own values.
  SETTING_KEY(kMaxAssignmentInterval, "group.streams.max.assignment.interval.ms", kInt, "15000",
              "Upper bound of a group's streams.assignment.interval.ms.", .min = 0,
              .change = KeyChange::kCluster);
  SETTING_KEY(kMaxHeartbeatInterval, "group.streams.max.heartbeat.interval.ms", kInt, "15000",
              "Upper bound of a group's streams.heartbeat.interval.ms.", .min = 1,
              .change = KeyChange::kCluster);
  SETTING_KEY(kMaxSessionTimeout, "group.streams.max.session.timeout.ms", kInt, "60000",
              "Upper bound of a group's streams.session.timeout.ms.", .min = 1,
              .change = KeyChange::kCluster);
  SETTING_KEY(kMaxStandbyReplicas, "group.streams.max.standby.replicas", kInt, "2",
              "Upper bound of a group's streams.num.standby.replicas.", .min = 0,
              .change = KeyChange::kCluster);
  SETTING_KEY(kMinAssignmentInterval, "group.streams.min.assignment.interval.ms", kInt, "0",
              "Lower bound of a group's streams.assignment.interval.ms.", .min = 0,
              .change = KeyChange::kCluster);
  SETTING_KEY(kMinHeartbeatInterval, "group.streams.min.heartbeat.interval.ms", kInt, "5000",
              "Lower bound of a group's streams.heartbeat.interval.ms.", .min = 1,
              .change = KeyChange::kCluster);
  SETTING_KEY(kMinSessionTimeout, "group.streams.min.session.timeout.ms", kInt, "45000",
              "Lower bound of a group's streams.session.timeout.ms.", .min = 1,
              .change = KeyChange::kCluster);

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
  SETTING(std::chrono::milliseconds, initial, "share.retry.backoff.ms", kInt, "0",
          "Delay before the first retry of a record that was released or whose lock expired; 0: no "
          "delay, as in Kafka.",
          .broker_key = "group.share.retry.backoff.ms", .min = 0);
  SETTING(double, multiplier, "share.retry.backoff.multiplier", kDouble, "2",
          "Factor by which the retry delay grows with each delivery.",
          .broker_key = "group.share.retry.backoff.multiplier", .min = 1, .max = 100);
  SETTING(std::chrono::milliseconds, max, "share.retry.backoff.max.ms", kInt, "300000",
          "Maximum delay before a retry.", .broker_key = "group.share.retry.backoff.max.ms",
          .min = 0);
  SETTING(double, jitter, "share.retry.backoff.jitter", kDouble, "0.2",
          "Largest random share by which a retry delay is shortened.",
          .broker_key = "group.share.retry.backoff.jitter", .min = 0, .max = 1);

  bool operator==(const RetryBackoff&) const = default;
};

struct ShareGroupSettings {
  SETTING(std::chrono::milliseconds, session_timeout, "share.session.timeout.ms", kInt, "45000",
          "Time without a heartbeat after which a share group member is removed.",
          .broker_key = "group.share.session.timeout.ms", .min = 1);
  SETTING(std::chrono::milliseconds, heartbeat_interval, "share.heartbeat.interval.ms", kInt,
          "5000", "Heartbeat interval of share group members.",
          .broker_key = "group.share.heartbeat.interval.ms", .min = 1);
  SETTING(std::chrono::milliseconds, record_lock_duration, "share.record.lock.duration.ms", kInt,
          "30000", "How long a member holds a record before it is delivered again.",
          .broker_key = "group.share.record.lock.duration.ms", .min = 1000, .max = kMaxLockMs);
  SETTING(int32_t, delivery_count_limit, "share.delivery.count.limit", kInt, "5",
          "Maximum number of times that a record is delivered.",
          .broker_key = "group.share.delivery.count.limit", .min = 2, .max = kMaxDeliveries);
  SETTING(int32_t, partition_max_record_locks, "share.partition.max.record.locks", kInt, "2000",
          "Maximum number of records in flight in one partition of a share group.",
          .broker_key = "group.share.partition.max.record.locks", .min = 100,
          .max = kMaxTrackedRecords);
  SETTING(int32_t, partition_max_waiting_records, "share.partition.max.waiting.records", kInt,
          "10000",
          "Records of one partition that may wait for a retry without holding up later records. "
          "With share.ordering=key, it limits the look-ahead: all unfinished records that the "
          "leader has read.",
          .broker_key = "group.share.partition.max.waiting.records", .min = 1,
          .max = kMaxTrackedRecords);
  SETTING_KEY(kOffsetReset, "share.auto.offset.reset", kString, "latest",
              "Where a share group starts in a new partition: earliest, latest or "
              "by_duration:PnDTnHnMn.nS.");
  ShareOffsetReset auto_offset_reset = {};
  SETTING_KEY(kIsolationLevel, "share.isolation.level", kString, "read_uncommitted",
              "Whether a share group receives the records of open and aborted transactions.",
              .allowed = "read_committed,read_uncommitted");
  bool read_committed = false;
  SETTING_KEY(kOrdering, "share.ordering", kString, "none",
              "With key, a share group receives a record only when all earlier records of the "
              "partition with the same key are done.",
              .allowed = "none,key");
  bool orders_keys = false;
  SETTING(std::chrono::milliseconds, delivery_delay, "share.delivery.delay.ms", kLong, "0",
          "Minimum time from a record's timestamp to its first delivery to a share group.",
          .min = 0, .max = kYearInMs);
  SETTING(bool, renew_enabled, "share.renew.acknowledge.enable", kBool, "true",
          "Whether members may renew their locks on records.");
  RetryBackoff retry = {};
  SETTING(std::string, dead_letter_topic, "errors.deadletterqueue.topic.name", kString, "",
          "Topic for the records that a share group rejects or fails to process; empty: they are "
          "skipped. The topic needs errors.deadletterqueue.group.enable=true.");
  SETTING(bool, copy_dead_letters, "errors.deadletterqueue.copy.record.enable", kBool, "false",
          "Whether a dead letter has the record's key, value and headers. Otherwise it only has "
          "headers that locate the record.");
  SETTING_KEY(kAssignmentInterval, "share.assignment.interval.ms", kInt, "1000",
              "Minimum time between two assignments of a share group. No effect: changes are "
              "assigned at once.",
              .broker_key = "group.share.assignment.interval.ms", .min = 0, .has_effect = false);
  SETTING_KEY(kAssignorOffload, "share.assignor.offload.enable", kBool, "true",
              "Whether assignments are computed on another thread. No effect.",
              .broker_key = "group.share.assignor.offload.enable", .has_effect = false);

  SETTING(bool, creates_dead_letter_topic, "errors.deadletterqueue.auto.create.topics.enable",
          kBool, "false",
          "Whether a broker creates a share group's dead letter topic if it is missing.",
          .change = KeyChange::kCluster);
  SETTING_KEY(kDeadLetterPrefix, "errors.deadletterqueue.topic.name.prefix", kString, "dlq.",
              "Required prefix of a group's errors.deadletterqueue.topic.name; empty: any name.",
              .change = KeyChange::kCluster);
  SETTING(int32_t, max_size, "group.share.max.size", kInt, "200",
          "Maximum number of members in a share group.", .min = 1, .max = 1000,
          .change = KeyChange::kCluster);
  SETTING(int32_t, max_share_sessions, "group.share.max.share.sessions", kInt, "2000",
          "Maximum number of share sessions on one broker.", .min = 1,
          .change = KeyChange::kCluster);

  // The bounds of a group's own values.
  SETTING_KEY(kMaxDeliveryCountLimit, "group.share.max.delivery.count.limit", kInt, "10",
              "Upper bound of a group's share.delivery.count.limit.", .min = 2,
              .max = kMaxDeliveries, .change = KeyChange::kCluster);
  SETTING_KEY(kMaxHeartbeatInterval, "group.share.max.heartbeat.interval.ms", kInt, "15000",
              "Upper bound of a group's share.heartbeat.interval.ms.", .min = 1,
              .change = KeyChange::kCluster);
  SETTING_KEY(kMaxPartitionMaxRecordLocks, "group.share.max.partition.max.record.locks", kInt,
              "4000", "Upper bound of a group's share.partition.max.record.locks.", .min = 100,
              .max = kMaxTrackedRecords, .change = KeyChange::kCluster);
  SETTING_KEY(kMaxRecordLockDuration, "group.share.max.record.lock.duration.ms", kInt, "60000",
              "Upper bound of a group's share.record.lock.duration.ms.", .min = 1000,
              .max = kMaxLockMs, .change = KeyChange::kCluster);
  SETTING_KEY(kMaxSessionTimeout, "group.share.max.session.timeout.ms", kInt, "60000",
              "Upper bound of a group's share.session.timeout.ms.", .min = 1,
              .change = KeyChange::kCluster);
  SETTING_KEY(kMinDeliveryCountLimit, "group.share.min.delivery.count.limit", kInt, "2",
              "Lower bound of a group's share.delivery.count.limit.", .min = 2,
              .max = kMaxDeliveries, .change = KeyChange::kCluster);
  SETTING_KEY(kMinHeartbeatInterval, "group.share.min.heartbeat.interval.ms", kInt, "5000",
              "Lower bound of a group's share.heartbeat.interval.ms.", .min = 1,
              .change = KeyChange::kCluster);
  SETTING_KEY(kMinPartitionMaxRecordLocks, "group.share.min.partition.max.record.locks", kInt,
              "100", "Lower bound of a group's share.partition.max.record.locks.", .min = 100,
              .max = kMaxTrackedRecords, .change = KeyChange::kCluster);
  SETTING_KEY(kMinRecordLockDuration, "group.share.min.record.lock.duration.ms", kInt, "15000",
              "Lower bound of a group's share.record.lock.duration.ms.", .min = 1000,
              .max = kMaxLockMs, .change = KeyChange::kCluster);
  SETTING_KEY(kMinSessionTimeout, "group.share.min.session.timeout.ms", kInt, "45000",
              "Lower bound of a group's share.session.timeout.ms.", .min = 1,
              .change = KeyChange::kCluster);

  bool operator==(const ShareGroupSettings&) const = default;
};

inline constexpr const char* kDeadLetterTopicKey =
    ShareGroupSettings::dead_letter_topic_row.c_name();
inline constexpr const char* kDeadLetterCopyKey =
    ShareGroupSettings::copy_dead_letters_row.c_name();
inline constexpr const char* kDeadLetterEnableKey = TopicSettings::kTakesDeadLetters.c_name();
inline constexpr const char* kDeadLetterPrefixKey = ShareGroupSettings::kDeadLetterPrefix.c_name();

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

// Checks the values that differ from `before` against the bounds in `defaults`, and each other.
absl::Status check_group_settings(const ConfigMap& before, const ConfigMap& after,
                                  const ConfigMap& defaults);

}  // namespace barnabas::metadata
