#include "client/kafka_admin/streams_group_views.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "client/kafka_admin/modern_group_views.h"
#include "kafka/extensions/streams_status.h"
#include "kafka/messages/streams_group_describe.h"

namespace barnabas::client {
namespace {

using StreamsGroups = kafka::StreamsGroupDescribeResponse;

std::vector<StreamsTask> sorted_tasks(const std::vector<StreamsGroups::TaskIds>& ids) {
  std::vector<StreamsTask> tasks;
  for (const StreamsGroups::TaskIds& one : ids) {
    for (const int32_t index : one.partitions) {
      tasks.push_back({std::string(one.subtopology_id), index});
    }
  }
  std::sort(tasks.begin(), tasks.end());
  return tasks;
}

StreamsTasks tasks_of(const StreamsGroups::Assignment& assignment) {
  return {sorted_tasks(assignment.active_tasks), sorted_tasks(assignment.standby_tasks)};
}

void read_topology(const StreamsGroups::Topology& topology, StreamsGroupDetails& details) {
  details.topology_epoch = topology.epoch;
  if (!topology.subtopologies.has_value()) return;
  for (const StreamsGroups::Subtopology& one : *topology.subtopologies) {
    std::vector<std::string>& inputs = details.inputs[std::string(one.subtopology_id)];
    for (const std::string_view name : one.source_topics) {
      details.source_topics.insert(inputs.emplace_back(name));
    }
    for (const StreamsGroups::TopicInfo& topic : one.repartition_source_topics) {
      details.repartition_topics.insert(inputs.emplace_back(topic.name));
    }
    for (const StreamsGroups::TopicInfo& topic : one.state_changelog_topics) {
      details.changelog_topics.emplace(topic.name);
    }
  }
}

void complete_streams_view(const StreamsGroups::DescribedGroup& group, GroupView& view) {
  view.type = view.protocol_type = "streams";
  view.assignor = group.assignor_name.value_or("");
  StreamsGroupDetails details;
  if (group.topology.has_value()) read_topology(*group.topology, details);
  if (view.state == "NotReady") {
    details.not_ready_reason = kafka::not_ready_reason(group.unknown_tags);
  }
  view.streams = std::move(details);
  for (const StreamsGroups::Member& member : group.members) {
    const auto& at = member.user_endpoint;
    view.members.emplace_back(modern_member_of(member)).streams = StreamsMemberDetails{
        .process = std::string(member.process_id),
        .endpoint = at.has_value() ? absl::StrCat(std::string(at->host), ":", at->port) : "",
        .topology_epoch = member.topology_epoch,
        .tasks = tasks_of(member.assignment),
        .target = tasks_of(member.target_assignment)};
  }
}

std::vector<TopicPartition> input_partitions(const BrokerPool& pool,
                                             const StreamsGroupDetails& group,
                                             const std::vector<StreamsTask>& tasks) {
  std::vector<TopicPartition> partitions;
  for (const StreamsTask& task : tasks) {
    const auto inputs = group.inputs.find(task.subtopology);
    if (inputs == group.inputs.end()) continue;
    for (const std::string& topic : inputs->second) {
      TopicPartition one{topic, task.partition};
      if (pool.leader_of(one).has_value()) partitions.push_back(std::move(one));
    }
  }
  std::sort(partitions.begin(), partitions.end());
  return partitions;
}

}  // namespace

absl::StatusOr<std::vector<GroupView>> describe_streams_groups(Connection& coordinator,
                                                               const Node& node,
                                                               std::vector<std::string_view> groups,
                                                               Deadline deadline) {
  return describe_modern_groups<kafka::StreamsGroupDescribeRequest>(
      coordinator, node, std::move(groups), deadline, complete_streams_view);
}

Result<void> add_task_partitions(BrokerPool& pool, std::vector<GroupView>& groups) {
  std::set<std::string> topics;
  for (const GroupView& group : groups) {
    if (!group.streams.has_value() || group.members.empty()) continue;
    for (const auto& [id, inputs] : group.streams->inputs) {
      topics.insert(inputs.begin(), inputs.end());
    }
  }
  if (topics.empty()) return {};
  TRY(pool.refresh(topics, "describe groups"));
  for (GroupView& group : groups) {
    for (GroupMember& member : group.members) {
      if (!group.streams.has_value() || !member.streams.has_value()) continue;
      member.assigned = input_partitions(pool, *group.streams, member.streams->tasks.active);
      member.target = input_partitions(pool, *group.streams, member.streams->target.active);
    }
  }
  return {};
}

}  // namespace barnabas::client
