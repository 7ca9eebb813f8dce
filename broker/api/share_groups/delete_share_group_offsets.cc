// DeleteShareGroupOffsets (92): erases an empty share group's delivery state for some topics.

#include "kafka/messages/delete_share_group_offsets.h"

#include <map>
#include <utility>

#include "broker/api/access_of.h"
#include "broker/api/repeats.h"
#include "broker/api/share_groups/state_operations.h"
#include "broker/api/table.h"
#include "broker/group/coordinator.h"

namespace barnabas::api {

void handle_delete_share_group_offsets(Services& services, Request request, Responder responder) {
  using kafka::ErrorCode;
  using Response = kafka::DeleteShareGroupOffsetsResponse;
  kafka::DeleteShareGroupOffsetsRequest message;
  if (!decode(request, message, responder)) return;
  Response response;
  if (!share_groups_enabled(services)) {
    return responder.send_error<Response>(ErrorCode::kUnsupportedVersion, kShareGroupsDisabled);
  }
  drop_repeats(message.topics, [](const auto& topic) { return topic.topic_name; });
  group::BeginShareOperationCommand command{.group = std::string(message.group_id),
                                            .kind = group::ShareOperation::Kind::kDeleteOffsets};
  for (const auto& topic : message.topics) {
    auto& result = response.responses.emplace_back();
    result.topic_name = topic.topic_name;
    if (auto info = services.groups.catalog().topic_by_name(topic.topic_name)) {
      result.topic_id = info->id;
      command.topics.push_back(*std::move(info));
    }
  }
  Executor& loop = *request.connection->loop;
  auto respond = [&services, request = std::move(request), group = message.group_id,
                  response = std::move(response),
                  responder = std::move(responder)](const ShareChange& change) mutable {
    if (!change.partitions.empty()) {
      audit_change(services, *request.connection, "DeleteShareGroupOffsets", {{"group", group}});
    }
    if (change.error != ErrorCode::kNone) {
      if (change.message.empty()) return responder.send_error<Response>(change.error);
      return responder.send_error<Response>(change.error, change.message);
    }
    std::map<Uuid, ErrorCode> by_topic;
    for (const auto& [partition, error] : change.partitions) {
      ErrorCode& first = by_topic[partition.topic];
      if (first == ErrorCode::kNone) first = error;
    }
    for (auto& result : response.responses) {
      if (const auto found = by_topic.find(result.topic_id); found != by_topic.end()) {
        result.error_code = code(found->second);
      } else {
        result.error_code = code(ErrorCode::kUnknownTopicOrPartition);
        result.error_message = result.topic_id.is_none()
                                   ? "The topic does not exist."
                                   : "There is no offset information to delete.";
      }
    }
    responder.send(response, first_error_of(response.responses));
  };
  change_share_state(services, loop, std::move(command), {}, std::move(respond));
}

}  // namespace barnabas::api
