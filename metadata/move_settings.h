// The settings for partition moves: Kafka's replication throttles, and the balancer's.

#pragma once

#include <absl/container/flat_hash_set.h>
#include <absl/status/status.h>

#include <chrono>
#include <cstdint>
#include <string_view>

#include "metadata/image.h"

namespace barnabas::metadata {

inline constexpr char kLeaderThrottledRate[] = "leader.replication.throttled.rate";
inline constexpr char kFollowerThrottledRate[] = "follower.replication.throttled.rate";
inline constexpr char kLogDirThrottledRate[] = "replica.alter.log.dirs.io.max.bytes.per.second";
inline constexpr char kCordonedLogDirs[] = "cordoned.log.dirs";
inline constexpr char kLeaderThrottledReplicas[] = "leader.replication.throttled.replicas";
inline constexpr char kFollowerThrottledReplicas[] = "follower.replication.throttled.replicas";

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
  bool continuous = false;
  std::chrono::milliseconds interval{};
  int64_t continuous_throttle = 0;
  int64_t max_moves_per_broker = 0;
  int64_t disk_reserve_bytes = -1;  // -1: by the size of the disk
};
BalanceSettings balance_settings(const Image& image);
bool is_balance_key(std::string_view key);

// Broker keys that an earlier release does not know can be set only once the level is finalized.
absl::Status check_move_key_allowed(const Image& image, std::string_view key);

}  // namespace barnabas::metadata
