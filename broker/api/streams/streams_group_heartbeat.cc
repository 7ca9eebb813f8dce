// StreamsGroupHeartbeat (88): a member of a streams group joins, stays or leaves, and learns its
// tasks. Missing internal topics are created under the member's own principal.

#include "kafka/messages/streams_group_heartbeat.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <string>
#include <utility>

#include "broker/api/forwarding.h"
#include "broker/api/group_calls.h"
#include "broker/api/streams_topics.h"
#include "broker/api/table.h"
#include "broker/group/streams/messages.h"
#include "broker/group/streams/topology.h"
#include "common/topic_names.h"
#include "common/utf8.h"

namespace barnabas::api {
namespace {

using kafka::ErrorCode;
using StreamsBeat = kafka::StreamsGroupHeartbeatRequest;
using StreamsBeatResponse = kafka::StreamsGroupHeartbeatResponse;

// Null if the request is valid as far as only its wire form can tell. Kafka 4.4 lacks source
// topic patterns too.
const char* why_unsupported(const StreamsBeat& message) {
  if (message.warmup_tasks.has_value() && !message.warmup_tasks->empty()) {
    return "WarmupTasks are not supported yet.";
  }
  const bool has_tasks = message.active_tasks.has_value();
  if (message.standby_tasks.has_value() != has_tasks ||
      message.warmup_tasks.has_value() != has_tasks) {
    return "If one task-type is non-null, all must be non-null.";
  }
  // Each task gets a copy of its subtopology's id.
  const auto has_long_id = [](const auto& tasks) {
    return tasks.subtopology_id.size() > group::kMaxSubtopologyIdBytes;
  };
  if (has_tasks && (std::ranges::any_of(*message.active_tasks, has_long_id) ||
                    std::ranges::any_of(*message.standby_tasks, has_long_id))) {
    return "The subtopology of a task does not exist in the topology.";
  }
  for (const auto* offsets : {&message.task_offsets, &message.task_end_offsets}) {
    if (offsets->has_value() && std::ranges::any_of(**offsets, has_long_id)) {
      return "The subtopology of a task offset does not exist in the topology.";
    }
  }
  if (!message.topology.has_value()) return nullptr;
  for (const auto& one : message.topology->subtopologies) {
    const bool has_regex = !one.source_topic_regex.empty() ||
                           std::ranges::any_of(one.copartition_groups, [](const auto& topics) {
                             return !topics.source_topic_regex.empty();
                           });
    if (has_regex) return "Regular expressions for source topics are not supported yet.";
  }
  return nullptr;
}

// Empty if the topology's names are valid.
std::string why_invalid_names(const StreamsBeat::Topology& topology) {
  for (const std::string_view name : topology_topics(topology.subtopologies)) {
    if (is_topic_name(name) && !is_internal_topic(name)) continue;
    const std::string shown = readable_utf8(name.substr(0, kMaxTopicNameLength));
    return is_internal_topic(name)
               ? absl::StrCat("Use of Kafka internal topics ", shown,
                              " in a Kafka Streams topology is prohibited.")
               : absl::StrCat("Topic names ", shown, " are not valid topic names.");
  }
  std::set<std::string_view> ids;
  for (const auto& one : topology.subtopologies) {
    if (!ids.insert(one.subtopology_id).second) return "Two subtopologies have the same id.";
  }
  return "";
}

group::StreamsHeartbeatCommand streams_command(const Request& request, const StreamsBeat& message) {
  auto command = heartbeat_command<group::StreamsHeartbeatCommand>(request, message);
  command.rebalance_timeout_ms = message.rebalance_timeout_ms;
  if (message.topology.has_value()) command.topology = group::topology_of(*message.topology);
  if (message.active_tasks.has_value()) {
    command.owned = {group::task_set_of(*message.active_tasks),
                     group::task_set_of(*message.standby_tasks)};
  }
  command.instance_id = message.instance_id;
  command.process_id = message.process_id;
  if (const auto& list = message.task_offsets) command.offsets = group::task_offsets_of(*list);
  if (const auto& list = message.task_end_offsets) {
    command.end_offsets = group::task_offsets_of(*list);
  }
  if (const auto& at = message.user_endpoint) command.endpoint = {std::string(at->host), at->port};
  if (message.client_tags.has_value()) command.tags = group::pairs_of(*message.client_tags);
  command.shutdown_application = message.shutdown_application;
  command.endpoint_epoch = message.endpoint_information_epoch;
  return command;
}

void write_partitions(const group::EndpointPartitions::ByTopic& topics,
                      std::vector<StreamsBeatResponse::TopicPartition>& out) {
  for (const auto& [name, partitions] : topics) {
    StreamsBeatResponse::TopicPartition& topic = out.emplace_back();
    topic.topic = name;
    topic.partitions = partitions;
  }
}

void send_streams_heartbeat(Responder& responder, int16_t version, std::string_view member_id,
                            const group::StreamsHeartbeatAnswer& answer) {
  StreamsBeatResponse response;
  response.error_code = code(answer.error);
  if (!answer.message.empty()) response.error_message = answer.message;
  if (response.error_code == 0) response.member_id = member_id;
  response.member_epoch = answer.member_epoch;
  response.heartbeat_interval_ms = answer.heartbeat_interval_ms;
  response.task_offset_interval_ms = answer.task_offset_interval_ms;
  response.acceptable_recovery_lag = answer.acceptable_recovery_lag;
  response.status.emplace();
  for (const group::StreamsStatus& status : answer.statuses) {
    // An older client fails at a status that it does not know.
    if (version == 0 && status.code == group::StreamsStatus::Code::kMissingClientTags) continue;
    auto& out = response.status->emplace_back();
    out.status_code = static_cast<int8_t>(status.code);
    out.status_detail = status.detail;
  }
  if (answer.assignment.has_value()) {
    group::write_task_set(answer.assignment->active, response.active_tasks.emplace());
    group::write_task_set(answer.assignment->standby, response.standby_tasks.emplace());
    response.warmup_tasks.emplace();
  }
  response.endpoint_information_epoch = answer.endpoint_epoch;
  if (answer.endpoints != nullptr) {
    response.partitions_by_user_endpoint.emplace();
    for (const auto& [at, partitions] : *answer.endpoints) {
      auto& out = response.partitions_by_user_endpoint->emplace_back();
      group::write_endpoint(at, out.user_endpoint);
      write_partitions(partitions.active, out.active_partitions);
      write_partitions(partitions.standby, out.standby_partitions);
    }
  }
  responder.send(response, response.error_code);
}

// Empty if the caller may create all of the topics.
std::string why_not_creatable(const Services& services, const Request& request,
                              const std::vector<group::InternalTopicSpec>& topics) {
  constexpr size_t kShownTopics = 5;
  const acl::Access access = access_of(services, *request.connection, "StreamsGroupHeartbeat");
  if (access.allows(acl::Operation::kCreate, acl::Resource::kCluster)) return "";
  std::vector<std::string> denied;
  for (const group::InternalTopicSpec& topic : topics) {
    if (denied.size() == kShownTopics) break;
    if (access.check(acl::Operation::kCreate, acl::Resource::kTopic, topic.name)) continue;
    denied.push_back(topic.name);
  }
  if (denied.empty()) return "";
  return absl::StrCat("Unauthorized to CREATE on topics ", absl::StrJoin(denied, ","), ".");
}

std::string creation_failure(const Forwarded& forwarded) {
  if (forwarded.error != ErrorCode::kNone) return "Creation failed: " + forwarded.message;
  for (const proto::CreatedTopic& topic : forwarded.answer.create_topics().topics()) {
    const auto error = static_cast<ErrorCode>(topic.error().code());
    if (error == ErrorCode::kNone || error == ErrorCode::kTopicAlreadyExists) continue;
    return absl::StrCat("Creation failed: ", topic.name(), " (", topic.error().message(), ")");
  }
  return "";
}

// The coordinator adds a failure to the status of later heartbeats.
void create_internal_topics(Services& services, const Request& request, const std::string& group_id,
                            const std::vector<group::InternalTopicSpec>& topics) {
  constexpr int32_t kCreationTimeoutMs = 10'000;
  const auto report = [&services, group_id, loop = request.connection->loop](std::string failure) {
    services.groups.call(group::TopicCreationCommand{group_id, std::move(failure)}, *loop,
                         [](const group::TopicCreationAnswer&) {});
  };
  if (std::string denial = why_not_creatable(services, request, topics); !denial.empty()) {
    return report(std::move(denial));
  }
  proto::AdminRequest creation;
  for (const group::InternalTopicSpec& spec : topics) {
    proto::NewTopic& topic = *creation.mutable_create_topics()->add_topics();
    topic.set_name(spec.name);
    topic.set_partitions(spec.partitions);
    topic.set_replication_factor(spec.replication_factor > 0 ? spec.replication_factor : -1);
    for (const auto& [key, value] : spec.configs) {
      proto::ConfigEntry& entry = *topic.add_configs();
      entry.set_key(readable_utf8(key));
      entry.set_value(readable_utf8(value));
    }
  }
  forward(services, request, std::move(creation), kCreationTimeoutMs,
          [report](const Forwarded& forwarded) { report(creation_failure(forwarded)); });
}

}  // namespace

void handle_streams_group_heartbeat(Services& services, Request request, Responder responder) {
  StreamsBeat message;
  if (!decode(request, message, responder)) return;
  const auto refuse = [&](ErrorCode error, std::string why) {
    send_streams_heartbeat(responder, request.version, "", {error, std::move(why)});
  };
  if (message.topology.has_value()) {
    std::string why = why_invalid_names(*message.topology);
    if (!why.empty()) return refuse(ErrorCode::kStreamsInvalidTopology, std::move(why));
  }
  if (message.group_id.empty())
    return refuse(ErrorCode::kInvalidRequest, "GroupId can't be empty.");
  if (const char* why = why_unsupported(message)) return refuse(ErrorCode::kInvalidRequest, why);
  services.groups.call(
      streams_command(request, message), *request.connection->loop,
      [&services, request, group_id = message.group_id, member_id = message.member_id,
       responder = std::move(responder)](const group::StreamsHeartbeatAnswer& answer) mutable {
        if (!answer.topics_to_create.empty()) {
          create_internal_topics(services, request, std::string(group_id), answer.topics_to_create);
        }
        send_streams_heartbeat(responder, request.version, member_id, answer);
      });
}

}  // namespace barnabas::api
