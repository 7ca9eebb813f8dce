// ListPartitionReassignments (46): forwarded to the controller. Queued moves are listed too.

#include "kafka/messages/list_partition_reassignments.h"

#include <absl/algorithm/container.h>

#include <map>
#include <string_view>
#include <utility>

#include "broker/api/forwarding.h"
#include "broker/api/table.h"

namespace barnabas::api {
namespace {

void send_moves(const Forwarded& forwarded, Responder& responder) {
  kafka::ListPartitionReassignmentsResponse response;
  response.error_code = code(forwarded.error);
  response.error_message.reset();
  if (response.error_code != 0) response.error_message = forwarded.message;
  std::map<std::string_view, size_t> places;
  for (const proto::MoveView& move : forwarded.answer.list_reassignments().moves()) {
    const auto [place, is_new] = places.emplace(move.topic(), response.topics.size());
    if (is_new) response.topics.emplace_back().name = move.topic();
    auto& out = response.topics[place->second].partitions.emplace_back();
    out.partition_index = move.partition();
    // Kafka's order: the target, then the replicas to remove.
    for (const int32_t id : move.to()) {
      out.replicas.push_back(id);
      if (!absl::c_linear_search(move.from(), id)) out.adding_replicas.push_back(id);
    }
    for (const int32_t id : move.from()) {
      if (absl::c_linear_search(move.to(), id)) continue;
      out.replicas.push_back(id);
      out.removing_replicas.push_back(id);
    }
  }
  responder.send(response, response.error_code);
}

}  // namespace

void handle_list_partition_reassignments(Services& services, Request request, Responder responder) {
  kafka::ListPartitionReassignmentsRequest message;
  if (!decode(request, message, responder)) return;
  proto::AdminRequest admin;
  proto::ListReassignmentsRequest& list = *admin.mutable_list_reassignments();
  if (message.topics.has_value()) {
    for (const auto& topic : *message.topics) {
      if (topic.partition_indexes.empty()) continue;
      proto::TopicPartitions& entry = *list.add_topics();
      entry.set_name(std::string(topic.name));
      entry.mutable_partitions()->Add(topic.partition_indexes.begin(),
                                      topic.partition_indexes.end());
    }
    // In Kafka an empty list means none; for the controller it means all.
    if (list.topics().empty()) return send_moves({}, responder);
  }
  forward(services, request, std::move(admin), message.timeout_ms,
          [responder = std::move(responder)](Forwarded forwarded) mutable {
            send_moves(forwarded, responder);
          });
}

}  // namespace barnabas::api
