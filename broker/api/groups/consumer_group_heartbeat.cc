// ConsumerGroupHeartbeat (68): a member of the consumer protocol (KIP-848) joins, stays or leaves,
// and learns its assignment.

#include "kafka/messages/consumer_group_heartbeat.h"

#include <string>
#include <utility>
#include <variant>

#include "broker/api/access_of.h"
#include "broker/api/replicas.h"
#include "broker/api/table.h"
#include "broker/group/coordinator.h"
#include "metadata/feature_levels.h"

namespace barnabas::api {
namespace {

group::ConsumerHeartbeatCommand consumer_command_of(
    Services& services, const Request& request,
    const kafka::ConsumerGroupHeartbeatRequest& message) {
  group::ConsumerHeartbeatCommand command;
  command.group = message.group_id;
  command.member_id = message.member_id;
  command.member_epoch = message.member_epoch;
  command.rebalance_timeout_ms = message.rebalance_timeout_ms;
  command.instance_id = message.instance_id;
  command.rack = message.rack_id;
  command.regex = message.subscribed_topic_regex;
  command.assignor = message.server_assignor;
  if (const auto& names = message.subscribed_topic_names) {
    command.topics.emplace(names->begin(), names->end());
  }
  if (message.topic_partitions.has_value()) {
    command.owned = group::partition_set_of(*message.topic_partitions);
  }
  command.client_id = request.client_id;
  command.user = request.connection->user();
  command.client_host = "/" + request.connection->peer.host;  // as Java prints an address
  if (services.authorizer != nullptr) {
    // Reads the ACLs when it is called, so they are at least as new as the catalog's version.
    command.may_describe = [&services, connection = request.connection](const std::string& topic) {
      return access_of(services, *connection, "ConsumerGroupHeartbeat")
          .allows(acl::Operation::kDescribe, acl::Resource::kTopic, topic);
    };
  }
  return command;
}

void send_consumer_answer(Responder& responder, const group::ConsumerHeartbeatAnswer& answer) {
  kafka::ConsumerGroupHeartbeatResponse response;
  response.error_code = code(answer.error);
  if (!answer.message.empty()) response.error_message = answer.message;
  if (answer.error == kafka::ErrorCode::kNone) response.member_id = answer.member_id;
  response.member_epoch = answer.member_epoch;
  response.heartbeat_interval_ms = answer.heartbeat_interval_ms;
  if (answer.assignment.has_value()) {
    response.assignment = kafka::ConsumerGroupHeartbeatResponse::Assignment();
    group::write_partition_set(*answer.assignment, response.assignment->topic_partitions);
  }
  responder.send(response, response.error_code);
}

}  // namespace

void handle_consumer_group_heartbeat(Services& services, Request request, Responder responder) {
  kafka::ConsumerGroupHeartbeatRequest message;
  if (!decode(request, message, responder)) return;
  bool enabled = false;
  services.session.with_image([&](const metadata::Image& image) {
    enabled = metadata::is_finalized(image, metadata::Level::kConsumerGroups);
  });
  if (!enabled) {
    return send_consumer_answer(
        responder, {kafka::ErrorCode::kUnsupportedVersion,
                    "group.protocol=consumer needs a finalized upgrade. Run `barnabas upgrade "
                    "finalize`, or set group.protocol=classic."});
  }
  // From version 1 on, the client chooses its member id (KIP-1082).
  if (message.group_id.empty() || (request.version >= 1 && message.member_id.empty())) {
    return send_consumer_answer(
        responder, {kafka::ErrorCode::kInvalidRequest, "GroupId and MemberId can't be empty."});
  }
  services.groups.ask(consumer_command_of(services, request, message), *request.connection->loop,
                      [responder = std::move(responder)](const group::Result& result) mutable {
                        send_consumer_answer(responder,
                                             std::get<group::ConsumerHeartbeatAnswer>(result));
                      });
}

}  // namespace barnabas::api
