// AlterShareGroupOffsets (91): sets the start offsets of an empty share group, or of a new one.

#include "kafka/messages/alter_share_group_offsets.h"

#include <map>
#include <utility>

#include "broker/api/access_of.h"
#include "broker/api/share_groups/state_operations.h"
#include "broker/api/table.h"
#include "broker/group/coordinator.h"

namespace barnabas::api {

void handle_alter_share_group_offsets(Services& services, Request request, Responder responder) {
  using kafka::ErrorCode;
  using Response = kafka::AlterShareGroupOffsetsResponse;
  kafka::AlterShareGroupOffsetsRequest message;
  if (!decode(request, message, responder)) return;
  Response response;
  if (!share_groups_enabled(services)) {
    return responder.send_error<Response>(ErrorCode::kUnsupportedVersion, kShareGroupsDisabled);
  }
  std::map<Uuid, group::TopicInfo> topics;
  std::map<metadata::TopicPartition, int64_t> offsets;  // the last one of each partition
  for (const auto& topic : message.topics) {
    const auto info = services.groups.catalog().topic_by_name(topic.topic_name);
    auto& result = response.responses.emplace_back();
    result.topic_name = topic.topic_name;
    if (info.has_value()) result.topic_id = info->id;
    for (const auto& partition : topic.partitions) {
      auto& row = result.partitions.emplace_back();
      const int32_t index = row.partition_index = partition.partition_index;
      if (!info.has_value() || index < 0 || index >= info->partitions) {
        row.error_code = code(ErrorCode::kUnknownTopicOrPartition);
        row.error_message = "The topic or partition does not exist.";
      } else if (partition.start_offset < 0) {
        row.error_code = code(ErrorCode::kInvalidRequest);
        row.error_message = "The start offset must not be negative.";
      } else {
        topics[info->id] = *info;
        offsets[{info->id, PartitionIndex{index}}] = partition.start_offset;
      }
    }
  }
  // A request that changes nothing creates no group.
  if (offsets.empty()) return responder.send(response);
  group::BeginShareOperationCommand command{.group = std::string(message.group_id),
                                            .kind = group::ShareOperation::Kind::kReset};
  for (const auto& [id, topic] : topics) command.topics.push_back(topic);
  std::vector<share::NewStart> starts;
  for (const auto& [partition, offset] : offsets) starts.push_back({partition, Offset{offset}});
  Executor& loop = *request.connection->loop;
  change_share_state(
      services, loop, std::move(command), std::move(starts),
      [&services, request = std::move(request), group = message.group_id,
       response = std::move(response),
       responder = std::move(responder)](const ShareChange& change) mutable {
        if (!change.partitions.empty()) {
          audit_change(services, *request.connection, "AlterShareGroupOffsets", {{"group", group}});
        }
        if (change.error != ErrorCode::kNone) {
          if (change.message.empty()) return responder.send_error<Response>(change.error);
          return responder.send_error<Response>(change.error, change.message);
        }
        for (auto& topic : response.responses) {
          for (auto& row : topic.partitions) {
            if (row.error_code == 0) {
              row.error_code =
                  code(change.partitions.at({topic.topic_id, PartitionIndex{row.partition_index}}));
            }
          }
        }
        responder.send(response, first_error_of(response.responses));
      });
}

}  // namespace barnabas::api
