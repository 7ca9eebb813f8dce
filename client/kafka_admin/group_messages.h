// The messages to fetch and commit all offsets of a group, in the versions that use topic names,
// and the decoding of a consumer's assignment.

#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client/connection/connection.h"
#include "client/kafka_admin/read_requests.h"

namespace barnabas::client {

// Adds a partition to the topics of a request. The partitions of a topic must be added in a row.
template <class Topics>
auto& element_for(Topics& topics, const TopicPartition& one) {
  if (topics.empty() || topics.back().name != one.topic) topics.emplace_back().name = one.topic;
  auto& partition = topics.back().partitions.emplace_back();
  partition.partition_index = one.partition;
  return partition;
}

// Converts each partition in the topics of a response.
template <class Topics, class Convert>
auto by_partition(const Topics& topics, Convert convert) {
  std::map<TopicPartition, decltype(convert(topics.front().partitions.front()))> out;
  for (const auto& topic : topics) {
    for (const auto& partition : topic.partitions) {
      out[{std::string(topic.name), partition.partition_index}] = convert(partition);
    }
  }
  return out;
}

template <class Topics>
std::map<TopicPartition, ErrorCode> partition_codes(const Topics& topics) {
  return by_partition(topics, [](const auto& partition) { return error_of(partition); });
}

// By group, with the partitions that have a commit or an error.
// One request, unless the broker is too old to take several groups in one.
absl::StatusOr<std::map<std::string, CommittedOffsets>> fetch_committed(
    Connection& coordinator, const std::set<std::string>& groups, Deadline deadline);

// From outside of the group. Each partition's error.
absl::StatusOr<std::map<TopicPartition, ErrorCode>> commit_offsets(
    Connection& coordinator, const std::string& group,
    const std::map<TopicPartition, int64_t>& offsets, Deadline deadline);

// Topics with their partitions in order. What cannot be read (another protocol type) is empty.
std::map<std::string, std::vector<int32_t>> parse_assignment(std::string_view bytes);

}  // namespace barnabas::client
