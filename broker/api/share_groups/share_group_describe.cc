// ShareGroupDescribe (77): the state, members and assignments of share groups.

#include "kafka/messages/share_group_describe.h"

#include <algorithm>
#include <map>
#include <utility>

#include "broker/api/access_of.h"
#include "broker/api/repeats.h"
#include "broker/api/replicas.h"
#include "broker/api/share_groups/handlers.h"
#include "broker/api/share_groups/state_operations.h"
#include "broker/group/coordinator.h"
#include "broker/group/share/share_assignor.h"

namespace barnabas::api {
namespace {

using DescribedShareGroup = kafka::ShareGroupDescribeResponse::DescribedGroup;

void describe_share_group(const group::DescribeShareGroupAnswer& answer, DescribedShareGroup& out) {
  out.error_code = code(answer.error);
  if (!answer.message.empty()) out.error_message = answer.message;
  if (out.error_code != 0) return;
  out.group_state = group::name_of(answer.members.empty() ? group::GroupState::kEmpty
                                                          : group::GroupState::kStable);
  out.group_epoch = out.assignment_epoch = answer.epoch;
  out.assignor_name = group::kShareAssignor;
  std::map<Uuid, std::string_view> names;
  for (const group::TopicInfo& topic : answer.topics) names[topic.id] = topic.name;
  for (const group::DescribedShareMember& member : answer.members) {
    auto& to = out.members.emplace_back();
    to.member_id = member.member_id;
    if (member.rack.has_value()) to.rack_id = *member.rack;
    to.member_epoch = member.member_epoch;
    to.client_id = member.client_id;
    to.client_host = member.client_host;
    to.subscribed_topic_names.assign(member.topics.begin(), member.topics.end());
    auto& topics = to.assignment.topic_partitions;
    group::write_partition_set(member.assigned, topics);
    std::erase_if(topics, [&](const auto& topic) { return !names.contains(topic.topic_id); });
    for (auto& topic : topics) topic.topic_name = names[topic.topic_id];
  }
}

}  // namespace

void handle_share_group_describe(Services& services, Request request, Responder responder) {
  kafka::ShareGroupDescribeRequest message;
  if (!decode(request, message, responder)) return;
  drop_repeats(message.group_ids, [](std::string_view group) { return group; });
  if (!share_groups_enabled(services)) {
    constexpr auto kError = kafka::ErrorCode::kUnsupportedVersion;
    kafka::ShareGroupDescribeResponse response;
    for (const std::string_view group : message.group_ids) {
      DescribedShareGroup& out = response.groups.emplace_back();
      out.group_id = group;
      out.error_code = code(kError);
      out.error_message = kShareGroupsDisabled;
    }
    return responder.send(response, code(kError));
  }
  std::vector<group::Command> commands;
  for (const std::string_view group : message.group_ids) {
    commands.emplace_back(group::DescribeShareGroupCommand{.group = std::string(group)});
  }
  Executor& loop = *request.connection->loop;
  services.groups.ask_all(
      std::move(commands), loop,
      [&services, request = std::move(request), message = std::move(message),
       responder = std::move(responder)](const std::vector<group::Result>& results) mutable {
        const acl::Access access = access_of(services, *request.connection, "ShareGroupDescribe");
        kafka::ShareGroupDescribeResponse response;
        int16_t first_error = 0;
        for (size_t i = 0; i < results.size(); ++i) {
          DescribedShareGroup& out = response.groups.emplace_back();
          out.group_id = message.group_ids[i];
          describe_share_group(std::get<group::DescribeShareGroupAnswer>(results[i]), out);
          if (message.include_authorized_operations && out.error_code == 0) {
            out.authorized_operations = access.operations(acl::Resource::kGroup, out.group_id);
          }
          if (first_error == 0) first_error = out.error_code;
        }
        responder.send(response, first_error);
      });
}

}  // namespace barnabas::api
