#include "client/kafka_admin/consumer_group_views.h"

#include <algorithm>
#include <string>
#include <utility>

#include "kafka/errors.h"
#include "kafka/messages/consumer_group_describe.h"

namespace barnabas::client {
namespace {

using ConsumerGroups = kafka::ConsumerGroupDescribeResponse;

std::vector<TopicPartition> named_partitions(const ConsumerGroups::Assignment& assignment) {
  std::vector<TopicPartition> partitions;
  for (const auto& topic : assignment.topic_partitions) {
    for (const int32_t index : topic.partitions) {
      partitions.push_back({std::string(topic.topic_name), index});
    }
  }
  std::sort(partitions.begin(), partitions.end());
  return partitions;
}

GroupView consumer_view_of(const ConsumerGroups::DescribedGroup& group, const Node& node) {
  GroupView view;
  view.id = group.group_id;
  view.code = group.error_code;
  view.message = group.error_message.value_or("");
  view.state = group.group_state;
  view.type = view.protocol_type = "consumer";
  view.assignor = group.assignor_name;
  view.coordinator = node;
  view.details = kafka::details_of(group.unknown_tags);
  view.group_epoch = view.details.generation = group.group_epoch;
  view.assignment_epoch = group.assignment_epoch;
  for (const ConsumerGroups::Member& member : group.members) {
    GroupMember& out = view.members.emplace_back();
    out.id = member.member_id;
    out.instance = member.instance_id;
    out.client_id = member.client_id;
    out.host = member.client_host;
    out.epoch = member.member_epoch;
    out.assigned = named_partitions(member.assignment);
    out.target = named_partitions(member.target_assignment);
    out.subscribed_topics.assign(member.subscribed_topic_names.begin(),
                                 member.subscribed_topic_names.end());
    out.subscribed_regex = member.subscribed_topic_regex.value_or("");
    if (member.member_type >= 0) out.upgraded = member.member_type == 1;
  }
  return view;
}

}  // namespace

absl::StatusOr<std::vector<GroupView>> describe_consumer_groups(
    Connection& coordinator, const Node& node, std::vector<std::string_view> groups,
    Deadline deadline) {
  std::vector<GroupView> views;
  kafka::ConsumerGroupDescribeRequest request;
  if (groups.empty() || !coordinator.apis().contains(request.kApiKey)) return views;
  request.group_ids = std::move(groups);
  kafka::ask_for_last_rebalance(request.unknown_tags);
  const auto answer = coordinator.call<ConsumerGroups>(request, deadline);
  if (!answer.ok()) return answer.status();
  for (const ConsumerGroups::DescribedGroup& group : answer->body.groups) {
    const auto error = static_cast<kafka::ErrorCode>(group.error_code);
    // Apache Kafka sends the second while the protocol is disabled.
    if (error != kafka::ErrorCode::kGroupIdNotFound &&
        error != kafka::ErrorCode::kUnsupportedVersion) {
      views.push_back(consumer_view_of(group, node));
    }
  }
  return views;
}

}  // namespace barnabas::client
