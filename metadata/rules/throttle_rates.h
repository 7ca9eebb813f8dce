// The broker keys that DescribeConfigs lists only while they are set. Rebalancers such as Cruise
// Control delete them, and wait until they are gone.

#pragma once

#include <algorithm>
#include <string_view>

namespace barnabas::metadata {

inline constexpr std::string_view kThrottleRates[] = {
    "follower.replication.throttled.rate", "leader.replication.throttled.rate",
    "replica.alter.log.dirs.io.max.bytes.per.second"};

inline bool is_throttle_rate(std::string_view key) {
  return std::ranges::count(kThrottleRates, key) != 0;
}

}  // namespace barnabas::metadata
