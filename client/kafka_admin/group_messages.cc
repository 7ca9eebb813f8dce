#include "client/kafka_admin/group_messages.h"

#include <algorithm>

#include "common/bytes.h"
#include "kafka/messages/offset_commit.h"

namespace barnabas::client {
namespace {

// Later versions name topics by id, and the ids are not known here.
constexpr int16_t kOffsetCommitByName = 9;

}  // namespace

absl::StatusOr<std::map<std::string, CommittedOffsets>> fetch_committed(
    Connection& coordinator, const std::set<std::string>& groups, Deadline deadline) {
  ASSIGN_OR_RETURN(const int16_t version,
                   coordinator.version_of(kafka::OffsetFetchRequest::kApiKey,
                                          {kOldestWholeOffsetFetch, kNewestOffsetFetchByName}));
  const std::vector<std::string> names(groups.begin(), groups.end());
  std::map<std::string, CommittedOffsets> out;
  for (const auto& request : offset_fetch_requests(names, version)) {
    ASSIGN_OR_RETURN(const auto answer,
                     coordinator.call_as<kafka::OffsetFetchResponse>(request, version, deadline));
    out.merge(commits_in(request, answer.body));
  }
  for (auto& [group, offsets] : out) {
    std::erase_if(offsets.partitions, [](const auto& one) {
      return one.second.code == ErrorCode::kNone && one.second.offset < 0;
    });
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
