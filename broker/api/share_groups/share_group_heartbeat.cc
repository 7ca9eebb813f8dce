// ShareGroupHeartbeat (76): a member joins, stays in or leaves a share group.

#include "kafka/messages/share_group_heartbeat.h"

#include <utility>

#include "broker/api/group_calls.h"
#include "broker/api/share_groups/state_operations.h"
#include "broker/api/table.h"

namespace barnabas::api {

void handle_share_group_heartbeat(Services& services, Request request, Responder responder) {
  using Response = kafka::ShareGroupHeartbeatResponse;
  kafka::ShareGroupHeartbeatRequest message;
  if (!decode(request, message, responder)) return;
  if (!share_groups_enabled(services)) {
    return responder.send_error<Response>(kafka::ErrorCode::kUnsupportedVersion,
                                          kShareGroupsDisabled);
  }
  auto command = heartbeat_command<group::ShareHeartbeatCommand>(request, message);
  Executor& loop = *request.connection->loop;
  auto respond = [&services, &loop, id = command.group, member = command.member_id,
                  responder = std::move(responder)](const auto& answer) mutable {
    if (answer.initialize.has_value()) {
      initialize_share_state(services, loop, id, *answer.initialize);
    }
    send_heartbeat<Response>(responder, member, answer);
  };
  services.groups.call(std::move(command), loop, std::move(respond));
}

}  // namespace barnabas::api
