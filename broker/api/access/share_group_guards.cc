// The guards of the APIs for the members and offsets of share groups.

#include <algorithm>
#include <set>
#include <string_view>

#include "broker/api/access/guarded_call.h"
#include "broker/api/access/guards.h"
#include "broker/api/repeats.h"
#include "broker/api/replicas.h"
#include "kafka/messages/alter_share_group_offsets.h"
#include "kafka/messages/delete_share_group_offsets.h"
#include "kafka/messages/describe_share_group_offsets.h"
#include "kafka/messages/share_group_describe.h"
#include "kafka/messages/share_group_heartbeat.h"

namespace barnabas::api {
namespace {

using acl::Resource;

template <class Response>
void refuse_share_request(GuardedCall& call, const Denial& denial) {
  Response response;
  denial.write_to(response);
  call.refuse(response, denial);
}

constexpr auto kDeniedShareGroup = [](std::string_view group, const Denial& denial,
                                      auto& response) {
  auto& out = response.groups.emplace_back();
  out.group_id = group;
  denial.write_to(out);
};

}  // namespace

void guard_share_group_heartbeat(GuardedCall& call) {
  kafka::ShareGroupHeartbeatRequest message;
  if (!call.decode(message)) return;
  Denial denial = call.check_request(message);
  if (message.subscribed_topic_names.has_value()) {
    for (const std::string_view topic : *message.subscribed_topic_names) {
      if (!denial) denial = call.check(Resource::kTopic, topic);
    }
  }
  if (denial) return refuse_share_request<kafka::ShareGroupHeartbeatResponse>(call, denial);
  call.pass();
}

// A group is hidden if it names a topic that the caller may not describe.
void guard_share_group_describe(GuardedCall& call) {
  using Response = kafka::ShareGroupDescribeResponse;
  kafka::ShareGroupDescribeRequest message;
  if (!call.decode(message)) return;
  drop_repeats(message.group_ids, [](std::string_view group) { return group; });
  call.pass_allowed<Response>(
      message, message.group_ids,
      [&](std::string_view group) { return call.check(Resource::kGroup, group); },
      kDeniedShareGroup,
      [access = call.access(), operation = call.needed(Resource::kTopic)](Response& response) {
        for (auto& group : response.groups) {
          std::set<std::string_view> topics;
          for (const auto& member : group.members) {
            topics.insert(member.subscribed_topic_names.begin(),
                          member.subscribed_topic_names.end());
            for (const auto& topic : member.assignment.topic_partitions) {
              topics.insert(topic.topic_name);
            }
          }
          if (std::ranges::all_of(topics, [&](std::string_view topic) {
                return access.allows(operation, Resource::kTopic, topic);
              })) {
            continue;
          }
          const std::string_view id = group.group_id;
          group = Response::DescribedGroup();
          group.group_id = id;
          group.error_code = code(kafka::ErrorCode::kTopicAuthorizationFailed);
          group.error_message = "The group uses a topic that this principal may not describe.";
        }
      });
}

// Denied topics are hidden afterwards: reading them has changed nothing.
void guard_describe_share_group_offsets(GuardedCall& call) {
  using Response = kafka::DescribeShareGroupOffsetsResponse;
  kafka::DescribeShareGroupOffsetsRequest message;
  if (!call.decode(message)) return;
  drop_repeats(message.groups, [](const auto& group) { return group.group_id; });
  std::set<std::string_view> all_topics;
  for (const auto& group : message.groups) {
    if (!group.topics.has_value()) all_topics.insert(group.group_id);
  }
  call.pass_allowed<Response>(
      message, message.groups,
      [&](const auto& group) { return call.check(Resource::kGroup, group.group_id); },
      [](const auto& group, const Denial& denial, Response& response) {
        kDeniedShareGroup(group.group_id, denial, response);
      },
      [access = call.access(), operation = call.needed(Resource::kTopic),
       all_topics = std::move(all_topics)](Response& response) {
        for (auto& group : response.groups) {
          if (all_topics.contains(group.group_id)) {
            std::erase_if(group.topics, [&](const auto& topic) {
              return !access.allows(operation, Resource::kTopic, topic.topic_name);
            });
            continue;
          }
          for (auto& topic : group.topics) {
            if (access.check(operation, Resource::kTopic, topic.topic_name)) continue;
            topic.topic_id = Uuid();
            for (auto& partition : topic.partitions) {
              Response::DescribeShareGroupOffsetsResponsePartition hidden;
              hidden.partition_index = partition.partition_index;
              hidden.start_offset = -1;
              hidden.leader_epoch = -1;
              hidden.error_code = code(kafka::ErrorCode::kTopicAuthorizationFailed);
              partition = hidden;
            }
          }
        }
      });
}

void guard_alter_share_group_offsets(GuardedCall& call) {
  using Response = kafka::AlterShareGroupOffsetsResponse;
  kafka::AlterShareGroupOffsetsRequest message;
  if (!call.decode(message)) return;
  if (const Denial denial = call.check_request(message)) {
    return refuse_share_request<Response>(call, denial);
  }
  call.pass_allowed<Response>(
      message, message.topics,
      [&](const auto& topic) { return call.check(Resource::kTopic, topic.topic_name); },
      [](const auto& topic, const Denial& denial, Response& response) {
        auto& out = response.responses.emplace_back();
        out.topic_name = topic.topic_name;
        for (const auto& partition : topic.partitions) {
          out.partitions.emplace_back().partition_index = partition.partition_index;
          denial.write_to(out.partitions.back());
        }
      });
}

void guard_delete_share_group_offsets(GuardedCall& call) {
  using Response = kafka::DeleteShareGroupOffsetsResponse;
  kafka::DeleteShareGroupOffsetsRequest message;
  if (!call.decode(message)) return;
  if (const Denial denial = call.check_request(message)) {
    return refuse_share_request<Response>(call, denial);
  }
  call.pass_allowed<Response>(
      message, message.topics,
      [&](const auto& topic) { return call.check(Resource::kTopic, topic.topic_name); },
      [](const auto& topic, const Denial& denial, Response& response) {
        auto& out = response.responses.emplace_back();
        out.topic_name = topic.topic_name;
        denial.write_to(out);
      });
}

}  // namespace barnabas::api
