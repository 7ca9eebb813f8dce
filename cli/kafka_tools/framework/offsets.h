// Where partitions begin and end, asked of their leaders.

#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "cli/kafka_tools/framework/setting.h"

namespace barnabas::cli::kafka_tools {

inline constexpr int64_t kLatest = -1;
inline constexpr int64_t kEarliest = -2;
inline constexpr int64_t kMaxTimestamp = -3;
inline constexpr int64_t kEarliestLocal = -4;
inline constexpr int64_t kLatestTiered = -5;
inline constexpr int64_t kEarliestPendingUpload = -6;

// `when`: one of the above, or milliseconds since 1970 for the first record that is not older. A
// partition that does not exist, or gets no leader in time, is an error that names it.
Result<std::map<TopicPartition, OffsetAnswer>> list_offsets(
    WireCluster& cluster, const std::vector<TopicPartition>& partitions, int64_t when);

// All partitions of the topic, or an error that names it.
Result<std::vector<TopicPartition>> partitions_of(WireCluster& cluster, const std::string& topic);

// The leader of each partition, or -1 if it has none. A partition that does not exist is left out.
Result<std::map<TopicPartition, int32_t>> leaders_of(WireCluster& cluster,
                                                     const std::vector<TopicPartition>& partitions);

}  // namespace barnabas::cli::kafka_tools
