// Heartbeat (12): keeps a member's session alive, and tells the member if it must rejoin.

#include "kafka/messages/heartbeat.h"

#include <utility>

#include "broker/api/table.h"
#include "broker/group/coordinator.h"

namespace barnabas::api {
namespace {

void send(Responder& responder, kafka::ErrorCode error) {
  kafka::HeartbeatResponse response;
  response.error_code = code(error);
  responder.send(response, response.error_code, /*expected_size=*/32);
}

// Clients treat COORDINATOR_LOAD_IN_PROGRESS on a heartbeat as a failure. Success is correct,
// because all session timers restart once the group is loaded.
kafka::ErrorCode heartbeat_error(kafka::ErrorCode error) {
  const bool loading = error == kafka::ErrorCode::kCoordinatorLoadInProgress;
  return loading ? kafka::ErrorCode::kNone : error;
}

}  // namespace

void handle_heartbeat(Services& services, Request request, Responder responder) {
  kafka::HeartbeatRequest message;
  if (!decode(request, message, responder)) return;
  if (message.group_id.empty()) return send(responder, kafka::ErrorCode::kInvalidGroupId);
  group::HeartbeatCommand command;
  command.group = message.group_id;
  command.generation = message.generation_id;
  command.member_id = message.member_id;
  if (message.group_instance_id.has_value()) command.instance_id = *message.group_instance_id;
  services.groups.call(std::move(command), *request.connection->loop,
                       [responder = std::move(responder)](const auto& answer) mutable {
                         send(responder, heartbeat_error(answer.error));
                       });
}

}  // namespace barnabas::api
