// The steps that the handlers of all kinds of group share: describe, heartbeat and offset commit.

#pragma once

#include <deque>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/api/access_of.h"
#include "broker/api/client_identity.h"
#include "broker/api/repeats.h"
#include "broker/api/replicas.h"
#include "broker/group/coordinator.h"

namespace barnabas::api {

// Sends a Command for each distinct group in `ids`, and responds. `fill(answer, texts, out)` writes
// one group's entry, which may borrow from `answer`, `texts` and `fill` itself.
template <class Command, class Message, class Fill>
void describe_each_group(Services& services, const Request& request, Responder responder,
                         const char* api, const Message& message, std::vector<std::string_view> ids,
                         Fill fill) {
  drop_repeats(ids);
  std::vector<group::Command> commands;
  commands.reserve(ids.size());
  for (const std::string_view id : ids) commands.emplace_back(Command{std::string(id)});
  auto respond = [&services, request, api, ids = std::move(ids), fill = std::move(fill),
                  with_operations = message.include_authorized_operations,
                  responder =
                      std::move(responder)](const std::vector<group::Result>& results) mutable {
    const acl::Access access = access_of(services, *request.connection, api);
    typename Message::ResponseType response;
    std::deque<std::string> texts;
    for (size_t i = 0; i < results.size(); ++i) {
      auto& out = response.groups.emplace_back();
      out.group_id = ids[i];
      fill(std::get<typename Command::Answer>(results[i]), texts, out);
      if (with_operations && out.error_code == 0) {
        out.authorized_operations = access.operations(acl::Resource::kGroup, out.group_id);
      }
    }
    responder.send(response, first_error_of(response.groups));
  };
  services.groups.ask_all(std::move(commands), *request.connection->loop, std::move(respond));
}

template <class Member>
void write_modern_member(const group::DescribedConsumer& member, Member& out) {
  out.member_id = member.member_id;
  out.rack_id = member.rack;
  out.member_epoch = member.member_epoch;
  out.client_id = member.client_id;
  out.client_host = member.client_host;
  out.subscribed_topic_names.assign(member.topics.begin(), member.topics.end());
}

// Sets the fields that the heartbeats of all modern groups have.
template <class Command, class Message>
Command heartbeat_command(const Request& request, const Message& message) {
  Command command;
  command.group = message.group_id;
  command.member_id = message.member_id;
  command.member_epoch = message.member_epoch;
  command.rack = message.rack_id;
  if constexpr (requires { message.subscribed_topic_names; }) {
    if (const auto& names = message.subscribed_topic_names) {
      command.topics.emplace(names->begin(), names->end());
    }
  }
  count_group_use(request, message.group_id, message.member_epoch == group::kJoinEpoch);
  command.client_id = request.client_id;
  command.client_host = "/" + request.connection->peer.host;  // as Java prints an address
  command.user = request.connection->user();
  return command;
}

template <class Response, class Answer>
void send_heartbeat(Responder& responder, std::string_view member_id, const Answer& answer) {
  Response response;
  response.error_code = code(answer.error);
  if (!answer.message.empty()) response.error_message = answer.message;
  if (response.error_code == 0) response.member_id = member_id;
  response.member_epoch = answer.member_epoch;
  response.heartbeat_interval_ms = answer.heartbeat_interval_ms;
  if (answer.assignment.has_value()) {
    response.assignment = typename Response::Assignment();
    group::write_partition_set(*answer.assignment, response.assignment->topic_partitions);
  }
  responder.send(response, response.error_code);
}

// For OffsetCommit and TxnOffsetCommit. Lays out `response` with errors for unknown partitions, and
// puts the rest into the command. `error_codes` points into `response`, once for each of those.
template <class Message>
group::CommitOffsetsCommand commit_command(const Services& services, const Request& request,
                                           const Message& message, bool by_id,
                                           typename Message::ResponseType& response,
                                           std::vector<int16_t*>& error_codes) {
  group::CommitOffsetsCommand command;
  count_group_use(request, message.group_id, /*joins=*/false);
  command.group = message.group_id;
  command.user = request.connection->user();
  command.generation = message.generation_id_or_member_epoch;
  command.member_id = message.member_id;
  command.instance_id = message.group_instance_id;
  response.topics.reserve(message.topics.size());
  services.session.with_image([&](const metadata::Image& image) {
    for (const auto& topic : message.topics) {
      const auto* known = by_id ? image.topic(topic.topic_id) : image.topic_by_name(topic.name);
      auto& topic_out = response.topics.emplace_back();
      topic_out.name = topic.name;
      topic_out.topic_id = topic.topic_id;
      topic_out.partitions.reserve(topic.partitions.size());
      std::vector<group::OffsetToCommit> offsets;
      for (const auto& partition : topic.partitions) {
        auto& out = topic_out.partitions.emplace_back();
        out.partition_index = partition.partition_index;
        out.error_code = code(seek(known, partition.partition_index).error);
        if (by_id && known == nullptr) out.error_code = code(kafka::ErrorCode::kUnknownTopicId);
        if (out.error_code != 0) continue;
        error_codes.push_back(&out.error_code);
        offsets.push_back({partition.partition_index, partition.committed_offset,
                           partition.committed_leader_epoch,
                           std::string(partition.committed_metadata.value_or(""))});
      }
      if (!offsets.empty()) command.topics.push_back({known->name, std::move(offsets), known->id});
    }
  });
  return command;
}

}  // namespace barnabas::api
