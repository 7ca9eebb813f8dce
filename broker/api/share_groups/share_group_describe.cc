// ShareGroupDescribe (77): the state, members and assignments of share groups.

#include "kafka/messages/share_group_describe.h"

#include <algorithm>
#include <map>
#include <utility>

#include "broker/api/group_calls.h"
#include "broker/api/share_groups/state_operations.h"
#include "broker/api/table.h"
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
  for (const group::DescribedConsumer& member : answer.members) {
    auto& to = out.members.emplace_back();
    write_modern_member(member, to);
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
  if (!share_groups_enabled(services)) {
    drop_repeats(message.group_ids);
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
  describe_each_group<group::DescribeShareGroupCommand>(
      services, request, std::move(responder), "ShareGroupDescribe", message, message.group_ids,
      [](const auto& answer, auto& /*texts*/, auto& out) { describe_share_group(answer, out); });
}

}  // namespace barnabas::api
