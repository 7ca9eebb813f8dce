#include "client/kafka_admin/read_requests.h"

#include "client/kafka_admin/group_messages.h"
#include "kafka/extensions/source_relay.h"

namespace barnabas::client {
namespace {

template <class Found>
FoundCoordinator coordinator_from(const Found& found) {
  return {error_of(found), std::string(found.error_message.value_or("")), found.node_id,
          std::string(found.host), found.port};
}

template <class Group>
CommittedOffsets commits_from(const Group& group) {
  return {error_of(group), by_partition(group.topics, [](const auto& one) {
            return CommittedOffset{one.committed_offset, std::string(one.metadata.value_or("")),
                                   error_of(one), one.committed_leader_epoch,
                                   kafka::has_copied_offset_tag(one.unknown_tags)};
          })};
}

}  // namespace

kafka::FetchRequest fetch_request(std::span<const FetchTarget> targets,
                                  const FetchOptions& options) {
  kafka::FetchRequest request;
  request.isolation_level = static_cast<int8_t>(options.isolation);
  request.min_bytes = options.min_bytes;
  request.max_wait_ms = options.max_wait_ms;
  request.max_bytes = options.max_bytes;
  request.rack_id = options.rack;
  for (const FetchTarget& target : targets) {
    if (request.topics.empty() || request.topics.back().topic != target.partition.topic) {
      request.topics.emplace_back().topic = target.partition.topic;
      request.topics.back().topic_id = target.topic_id;
    }
    auto& partition = request.topics.back().partitions.emplace_back();
    partition.partition = target.partition.partition;
    partition.fetch_offset = target.offset;
    partition.partition_max_bytes = target.max_bytes;
    partition.current_leader_epoch = target.leader_epoch;
    partition.last_fetched_epoch = target.last_fetched_epoch;
  }
  return request;
}

FetchedBatches batches_in(const kafka::FetchResponse::PartitionData& data, Isolation isolation) {
  FetchedBatches fetched{error_of(data), "", data.high_watermark, {}, data.log_start_offset};
  if (fetched.code == ErrorCode::kNone && data.records.has_value())
    fetched.batches = data.records->view();
  if (isolation == Isolation::kReadCommitted && data.aborted_transactions.has_value()) {
    for (const auto& one : *data.aborted_transactions) {
      fetched.aborted.emplace(one.first_offset, one.producer_id);
    }
  }
  return fetched;
}

kafka::ListOffsetsRequest list_offsets_request(const OffsetQueries& queries, Isolation isolation) {
  kafka::ListOffsetsRequest request;
  request.replica_id = -1;
  request.isolation_level = static_cast<int8_t>(isolation);
  for (const auto& [partition, query] : queries) {
    auto& wanted = element_for(request.topics, partition);
    wanted.timestamp = query.when;
    wanted.current_leader_epoch = query.leader_epoch;
  }
  return request;
}

std::map<TopicPartition, OffsetAnswer> offsets_in(const kafka::ListOffsetsResponse& response) {
  return by_partition(response.topics,
                      [](const auto& one) { return OffsetAnswer{one.offset, error_of(one)}; });
}

std::vector<kafka::FindCoordinatorRequest> find_coordinator_requests(
    std::span<const std::string> keys, CoordinatorType type, int16_t version) {
  constexpr int16_t kFirstWithManyKeys = 4;
  const bool is_batched = version >= kFirstWithManyKeys;
  std::vector<kafka::FindCoordinatorRequest> requests;
  for (const std::string& key : keys) {
    if (requests.empty() || !is_batched)
      requests.emplace_back().key_type = static_cast<int8_t>(type);
    (is_batched ? requests.back().coordinator_keys.emplace_back() : requests.back().key) = key;
  }
  return requests;
}

std::map<std::string, FoundCoordinator> coordinators_in(
    const kafka::FindCoordinatorRequest& request, const kafka::FindCoordinatorResponse& response) {
  std::map<std::string, FoundCoordinator> found;
  if (request.coordinator_keys.empty()) found.emplace(request.key, coordinator_from(response));
  for (const auto& one : response.coordinators) found.emplace(one.key, coordinator_from(one));
  return found;
}

std::vector<kafka::OffsetFetchRequest> offset_fetch_requests(std::span<const std::string> groups,
                                                             int16_t version) {
  std::vector<kafka::OffsetFetchRequest> requests;
  const auto ask_for_all = [](auto& element, const std::string& group) {
    element.group_id = group;
    element.topics.reset();
  };
  for (const std::string& group : groups) {
    if (version <= kNewestOffsetFetchOfOneGroup) {
      ask_for_all(requests.emplace_back(), group);
    } else {
      if (requests.empty()) requests.emplace_back();
      ask_for_all(requests.back().groups.emplace_back(), group);
    }
  }
  return requests;
}

kafka::OffsetFetchRequest stable_offset_fetch_request(std::string_view group,
                                                      std::span<const TopicPartition> partitions) {
  kafka::OffsetFetchRequest request;
  request.group_id = group;
  request.require_stable = true;
  auto& topics = *request.topics;
  for (const TopicPartition& one : partitions) {
    if (topics.empty() || topics.back().name != one.topic) topics.emplace_back().name = one.topic;
    topics.back().partition_indexes.push_back(one.partition);
  }
  return request;
}

std::map<std::string, CommittedOffsets> commits_in(const kafka::OffsetFetchRequest& request,
                                                   const kafka::OffsetFetchResponse& response) {
  std::map<std::string, CommittedOffsets> found;
  if (request.groups.empty()) found.emplace(request.group_id, commits_from(response));
  for (const auto& group : response.groups) found.emplace(group.group_id, commits_from(group));
  return found;
}

}  // namespace barnabas::client
