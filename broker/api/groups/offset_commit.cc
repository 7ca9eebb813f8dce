// OffsetCommit (8): rejects partitions that are not in the image. The group validates the others,
// and the response is sent once their offsets are committed to __consumer_offsets.

#include "kafka/messages/offset_commit.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "broker/api/group_calls.h"
#include "broker/api/replica_wait.h"
#include "broker/api/table.h"

namespace barnabas::api {

void handle_offset_commit(Services& services, Request request, Responder responder) {
  constexpr int16_t kTopicIdVersion = 10;
  kafka::OffsetCommitRequest message;
  if (!decode(request, message, responder)) return;
  std::vector<NamedTopic> named;
  named.reserve(message.topics.size());
  for (const auto& topic : message.topics) {
    int32_t highest = 0;
    for (const auto& one : topic.partitions) highest = std::max(highest, one.partition_index);
    named.push_back({topic.name, topic.topic_id, highest});
  }
  if (holds_for_topics(services, request, responder, named, handle_offset_commit)) return;
  auto response = std::make_unique<kafka::OffsetCommitResponse>();
  std::vector<int16_t*> error_codes;
  group::CommitOffsetsCommand command = commit_command(
      services, request, message, request.version >= kTopicIdVersion, *response, error_codes);
  command.retention_ms = message.retention_time_ms;
  command.is_v9_or_later = request.version >= 9;
  auto respond = [request, response = std::move(response), error_codes = std::move(error_codes),
                  responder =
                      std::move(responder)](const group::CommitOffsetsAnswer& answer) mutable {
    size_t next = 0;
    for (const group::TopicErrors& topic : answer.topics) {
      for (const group::PartitionError& partition : topic.partitions) {
        if (next < error_codes.size()) *error_codes[next++] = code(partition.error);
      }
    }
    responder.send(*response, first_error_of(response->topics));
  };
  if (command.topics.empty()) return respond({});
  services.groups.call(std::move(command), *request.connection->loop, std::move(respond));
}

}  // namespace barnabas::api
