#include "client/kafka_admin/consumer_group_views.h"

#include <algorithm>
#include <string>
#include <utility>

#include "client/kafka_admin/modern_group_views.h"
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

void complete_consumer_view(const ConsumerGroups::DescribedGroup& group, GroupView& view) {
  view.type = view.protocol_type = "consumer";
  view.assignor = group.assignor_name;
  for (const ConsumerGroups::Member& member : group.members) {
    GroupMember& out = view.members.emplace_back(modern_member_of(member));
    out.assigned = named_partitions(member.assignment);
    out.target = named_partitions(member.target_assignment);
    out.subscribed_topics.assign(member.subscribed_topic_names.begin(),
                                 member.subscribed_topic_names.end());
    out.subscribed_regex = member.subscribed_topic_regex.value_or("");
    if (member.member_type >= 0) out.upgraded = member.member_type == 1;
  }
}

}  // namespace

absl::StatusOr<std::vector<GroupView>> describe_consumer_groups(
    Connection& coordinator, const Node& node, std::vector<std::string_view> groups,
    Deadline deadline) {
  return describe_modern_groups<kafka::ConsumerGroupDescribeRequest>(
      coordinator, node, std::move(groups), deadline, complete_consumer_view);
}

}  // namespace barnabas::client
