// The settings for partition moves: Kafka's replication throttles, and the balancer's.

#pragma once

#include <absl/container/flat_hash_set.h>
#include <absl/status/status.h>

#include <chrono>
#include <cstdint>
#include <string_view>

#include "common/setting.h"
#include "metadata/image.h"
#include "metadata/settings/broker_settings.h"
#include "metadata/settings/topic_settings.h"

namespace barnabas::metadata {

struct ThrottleKeys {
  SETTING_KEY(kLeaderRate, "leader.replication.throttled.rate", kLong, "9223372036854775807",
              "Bytes per second that a broker sends for its leader.replication.throttled.replicas.",
              .min = 0, .change = KeyChange::kBroker);
  SETTING_KEY(
      kFollowerRate, "follower.replication.throttled.rate", kLong, "9223372036854775807",
      "Bytes per second that a broker receives for its follower.replication.throttled.replicas.",
      .min = 0, .change = KeyChange::kBroker);
  SETTING_KEY(kLogDirRate, "replica.alter.log.dirs.io.max.bytes.per.second", kLong,
              "9223372036854775807",
              "Bytes per second that a broker copies between its log directories.", .min = 0,
              .change = KeyChange::kBroker);
};

inline constexpr const char* kLeaderThrottledRate = ThrottleKeys::kLeaderRate.c_name();
inline constexpr const char* kFollowerThrottledRate = ThrottleKeys::kFollowerRate.c_name();
inline constexpr const char* kLogDirThrottledRate = ThrottleKeys::kLogDirRate.c_name();
inline constexpr const char* kCordonedLogDirs = BrokerSettings::cordoned_directories_row.c_name();
inline constexpr const char* kLeaderThrottledReplicas = TopicSettings::kThrottledLeaders.c_name();
inline constexpr const char* kFollowerThrottledReplicas =
    TopicSettings::kThrottledFollowers.c_name();

// Accepts any value of other keys. A replica list is "*" or PARTITION:BROKER pairs.
absl::Status check_throttled_replicas(std::string_view key, std::string_view value);

// The partitions whose replica on one broker is in a replica list.
class ThrottledPartitions {
 public:
  ThrottledPartitions() = default;
  ThrottledPartitions(std::string_view list, BrokerId broker);
  bool contains(PartitionIndex index) const { return all_ || listed_.contains(index.value()); }

 private:
  bool all_ = false;
  absl::flat_hash_set<int32_t> listed_;
};

// Bytes per second, from a broker's settings; 0: no limit.
int64_t throttled_rate(const ConfigMap& settings, const char* key);

struct BalanceSettings {
  SETTING(bool, continuous, "balance.continuous.enable", kBool, "false",
          "Whether the controller balances the cluster by itself, as barnabas balance does.",
          .change = KeyChange::kCluster);
  SETTING(std::chrono::milliseconds, interval, "balance.continuous.interval.ms", kInt, "300000",
          "Interval between the plans of continuous balancing.", .min = 1000,
          .change = KeyChange::kCluster);
  SETTING(int64_t, continuous_throttle, "balance.continuous.throttled.rate", kLong, "52428800",
          "Bytes per second that each broker may send, and receive, for continuous balancing; 0: "
          "no limit.",
          .min = 0, .change = KeyChange::kCluster);
  SETTING(int64_t, max_moves_per_broker, "balance.max.moves.per.broker", kInt, "16",
          "Queued moves that copy to one broker at a time. Moves requested through the Kafka API "
          "are not queued.",
          .min = 1, .max = 10000, .change = KeyChange::kCluster);
  SETTING(int64_t, disk_reserve_bytes, "balance.disk.reserve.bytes", kLong, "-1",
          "Space that balancing and decommissioning leave free on each broker; -1: a tenth of the "
          "disk, at most 10 GiB.",
          .min = -1, .change = KeyChange::kCluster);
};
BalanceSettings balance_settings(const Image& image);

}  // namespace barnabas::metadata
