// AlterPartitionReassignments (45): forwarded to the controller. As in Kafka, the moves start at
// once, and null replicas cancel a move.

#include "kafka/messages/alter_partition_reassignments.h"

#include <absl/container/flat_hash_map.h>

#include <string>
#include <utility>
#include <vector>

#include "broker/api/forwarding.h"
#include "broker/api/table.h"

namespace barnabas::api {
namespace {

using ReassignedTopics = std::vector<std::pair<std::string, std::vector<int32_t>>>;

void send_reassigned(const ReassignedTopics& topics, bool allow_factor_change,
                     const Forwarded& forwarded, Responder& responder) {
  kafka::AlterPartitionReassignmentsResponse response;
  response.allow_replication_factor_change = allow_factor_change;
  response.throttle_time_ms = throttle_ms(forwarded.error);
  response.error_code = code(forwarded.error);
  response.error_message.reset();
  if (response.error_code != 0) response.error_message = forwarded.message;
  absl::flat_hash_map<std::pair<std::string, int32_t>, const proto::Error*> refusals;
  for (const auto& refused : forwarded.answer.alter_reassignments().refused()) {
    refusals[{refused.topic(), refused.partition()}] = &refused.error();
  }
  int16_t first_error = response.error_code;
  for (const auto& [name, partitions] : topics) {
    auto& topic = response.responses.emplace_back();
    topic.name = name;
    for (const int32_t index : partitions) {
      auto& out = topic.partitions.emplace_back();
      out.partition_index = index;
      out.error_code = response.error_code;
      out.error_message = response.error_message;
      const auto refusal = refusals.find(std::pair(name, index));
      if (refusal == refusals.end()) continue;
      out.error_code = static_cast<int16_t>(refusal->second->code());
      out.error_message = refusal->second->message();
      if (first_error == 0) first_error = out.error_code;
    }
  }
  responder.send(response, first_error);
}

}  // namespace

void handle_alter_partition_reassignments(Services& services, Request request,
                                          Responder responder) {
  kafka::AlterPartitionReassignmentsRequest message;
  if (!decode(request, message, responder)) return;
  proto::AdminRequest admin;
  proto::AlterReassignmentsRequest& alter = *admin.mutable_alter_reassignments();
  alter.set_keep_replication_factor(!message.allow_replication_factor_change);
  ReassignedTopics topics;
  for (const auto& topic : message.topics) {
    auto& [name, indexes] = topics.emplace_back(topic.name, std::vector<int32_t>());
    for (const auto& partition : topic.partitions) {
      indexes.push_back(partition.partition_index);
      proto::Reassignment& entry = *alter.add_partitions();
      entry.set_topic(name);
      entry.set_partition(partition.partition_index);
      entry.set_cancel(!partition.replicas.has_value());
      if (!entry.cancel()) {
        entry.mutable_replicas()->Add(partition.replicas->begin(), partition.replicas->end());
      }
    }
  }
  forward(services, request, std::move(admin), message.timeout_ms,
          [responder = std::move(responder), topics = std::move(topics),
           allow = message.allow_replication_factor_change](Forwarded forwarded) mutable {
            send_reassigned(topics, allow, forwarded, responder);
          });
}

}  // namespace barnabas::api
