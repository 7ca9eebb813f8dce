#include "client/kafka_admin/group_messages.h"

#include <algorithm>

#include "common/bytes.h"
#include "kafka/messages/offset_commit.h"
#include "kafka/messages/offset_fetch.h"

namespace barnabas::client {
namespace {

// Later versions name topics by id, and the ids are not known here.
constexpr int16_t kOffsetFetchByName = 9;
constexpr int16_t kOffsetCommitByName = 9;
constexpr int16_t kWholeGroup = 2;  // the first OffsetFetch that need not name topics
constexpr int16_t kManyGroups = 8;  // the first OffsetFetch with several groups

template <class Topics>
void collect(const Topics& topics, std::map<TopicPartition, CommittedOffset>& out) {
  for (const auto& topic : topics) {
    for (const auto& partition : topic.partitions) {
      if (error_of(partition) == ErrorCode::kNone && partition.committed_offset < 0)
        continue;  // none
      out[{std::string(topic.name), partition.partition_index}] = {
          partition.committed_offset, std::string(partition.metadata.value_or("")),
          error_of(partition), partition.committed_leader_epoch};
    }
  }
}

}  // namespace

absl::StatusOr<std::map<std::string, CommittedOffsets>> fetch_committed(
    Connection& coordinator, const std::set<std::string>& groups, Deadline deadline) {
  using kafka::OffsetFetchRequest;
  OffsetFetchRequest request;
  ASSIGN_OR_RETURN(const auto version, coordinator.version_of(OffsetFetchRequest::kApiKey,
                                                              {kWholeGroup, kOffsetFetchByName}));
  std::map<std::string, CommittedOffsets> out;
  if (version < kManyGroups) {
    request.topics.reset();  // all
    for (const std::string& group : groups) {
      request.group_id = group;
      ASSIGN_OR_RETURN(const auto answer,
                       coordinator.call_as<kafka::OffsetFetchResponse>(request, version, deadline));
      out[group].error = error_of(answer.body);
      collect(answer.body.topics, out[group].partitions);
    }
    return out;
  }
  for (const std::string& group : groups) {
    auto& one = request.groups.emplace_back();
    one.group_id = group;
    one.topics.reset();  // all
  }
  ASSIGN_OR_RETURN(const auto answer,
                   coordinator.call_as<kafka::OffsetFetchResponse>(request, version, deadline));
  for (const auto& one : answer.body.groups) {
    CommittedOffsets& offsets = out[std::string(one.group_id)];
    offsets.error = error_of(one);
    collect(one.topics, offsets.partitions);
  }
  return out;
}

absl::StatusOr<std::map<TopicPartition, ErrorCode>> commit_offsets(
    Connection& coordinator, const std::string& group,
    const std::map<TopicPartition, int64_t>& offsets, Deadline deadline) {
  using kafka::OffsetCommitRequest;
  OffsetCommitRequest request;
  request.group_id = group;
  for (const auto& [partition, offset] : offsets) {
    element_for(request.topics, partition).committed_offset = offset;
  }
  ASSIGN_OR_RETURN(const auto version,
                   coordinator.version_of(OffsetCommitRequest::kApiKey,
                                          {OffsetCommitRequest::kMinVersion, kOffsetCommitByName}));
  ASSIGN_OR_RETURN(const auto answer,
                   coordinator.call_as<kafka::OffsetCommitResponse>(request, version, deadline));
  return partition_codes(answer.body.topics);
}

std::map<std::string, std::vector<int32_t>> parse_assignment(std::string_view bytes) {
  std::map<std::string, std::vector<int32_t>> out;
  ByteReader in(bytes);
  in.read_int16();  // version
  const int32_t topics = in.read_int32();
  for (int32_t i = 0; i < topics && in.ok(); ++i) {
    const int16_t length = in.read_int16();
    if (length < 0) return {};
    std::vector<int32_t>& partitions = out[std::string(in.read_bytes(static_cast<size_t>(length)))];
    const int32_t count = in.read_int32();
    for (int32_t j = 0; j < count && in.ok(); ++j) partitions.push_back(in.read_int32());
    std::sort(partitions.begin(), partitions.end());
  }
  if (!in.ok()) out.clear();
  return out;
}

}  // namespace barnabas::client
