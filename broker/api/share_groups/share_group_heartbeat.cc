// ShareGroupHeartbeat (76): a member joins, stays in or leaves a share group.

#include "kafka/messages/share_group_heartbeat.h"

#include <utility>

#include "broker/api/replicas.h"
#include "broker/api/share_groups/handlers.h"
#include "broker/api/share_groups/state_operations.h"
#include "broker/group/coordinator.h"

namespace barnabas::api {

void handle_share_group_heartbeat(Services& services, Request request, Responder responder) {
  kafka::ShareGroupHeartbeatRequest message;
  if (!decode(request, message, responder)) return;
  if (!share_groups_enabled(services)) {
    kafka::ShareGroupHeartbeatResponse response;
    response.error_code = code(kafka::ErrorCode::kUnsupportedVersion);
    response.error_message = kShareGroupsDisabled;
    return responder.send(response, response.error_code);
  }
  group::ShareHeartbeatCommand command{.group = std::string(message.group_id),
                                       .member_id = std::string(message.member_id),
                                       .member_epoch = message.member_epoch,
                                       .client_id = std::string(request.client_id),
                                       .client_host = "/" + request.connection->peer.host,
                                       .user = request.connection->user()};
  if (message.rack_id.has_value()) command.rack = std::string(*message.rack_id);
  if (const auto& names = message.subscribed_topic_names; names.has_value()) {
    command.topics.emplace(names->begin(), names->end());
  }
  Executor& loop = *request.connection->loop;
  services.groups.ask(std::move(command), loop,
                      [&services, &loop, group = std::string(message.group_id),
                       member = std::string(message.member_id),
                       responder = std::move(responder)](const group::Result& result) mutable {
                        const auto& answer = std::get<group::ShareHeartbeatAnswer>(result);
                        if (answer.initialize.has_value()) {
                          initialize_share_state(services, loop, group, *answer.initialize);
                        }
                        kafka::ShareGroupHeartbeatResponse response;
                        response.error_code = code(answer.error);
                        if (!answer.message.empty()) response.error_message = answer.message;
                        if (response.error_code == 0) response.member_id = member;
                        response.member_epoch = answer.member_epoch;
                        response.heartbeat_interval_ms = answer.heartbeat_interval_ms;
                        if (answer.assignment.has_value()) {
                          group::write_partition_set(
                              *answer.assignment, response.assignment.emplace().topic_partitions);
                        }
                        responder.send(response, response.error_code);
                      });
}

}  // namespace barnabas::api
