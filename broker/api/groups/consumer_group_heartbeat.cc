// ConsumerGroupHeartbeat (68): a member of the consumer protocol (KIP-848) joins, stays or leaves,
// and learns its assignment.

#include "kafka/messages/consumer_group_heartbeat.h"

#include <string>
#include <utility>

#include "broker/api/access_of.h"
#include "broker/api/group_calls.h"
#include "broker/api/table.h"

namespace barnabas::api {

void handle_consumer_group_heartbeat(Services& services, Request request, Responder responder) {
  using Response = kafka::ConsumerGroupHeartbeatResponse;
  kafka::ConsumerGroupHeartbeatRequest message;
  if (!decode(request, message, responder)) return;
  // From version 1 on, the client chooses its member id (KIP-1082).
  if (message.group_id.empty() || (request.version >= 1 && message.member_id.empty())) {
    return responder.send_error<Response>(kafka::ErrorCode::kInvalidRequest,
                                          "GroupId and MemberId can't be empty.");
  }
  auto command = heartbeat_command<group::ConsumerHeartbeatCommand>(request, message);
  command.rebalance_timeout_ms = message.rebalance_timeout_ms;
  command.instance_id = message.instance_id;
  command.regex = message.subscribed_topic_regex;
  command.assignor = message.server_assignor;
  if (message.topic_partitions.has_value()) {
    command.owned = group::partition_set_of(*message.topic_partitions);
  }
  if (services.authorizer != nullptr) {
    // Reads the ACLs when it is called, so they are at least as new as the catalog's version.
    command.may_describe = [&services, connection = request.connection](const std::string& topic) {
      return access_of(services, *connection, "ConsumerGroupHeartbeat")
          .allows(acl::Operation::kDescribe, acl::Resource::kTopic, topic);
    };
  }
  services.groups.call(std::move(command), *request.connection->loop,
                       [responder = std::move(responder)](const auto& answer) mutable {
                         send_heartbeat<Response>(responder, answer.member_id, answer);
                       });
}

}  // namespace barnabas::api
