#include "broker/api/access/group_guards.h"

#include <algorithm>
#include <set>
#include <string_view>

#include "broker/api/access/guards.h"
#include "broker/api/repeats.h"
#include "kafka/messages/consumer_group_describe.h"
#include "kafka/messages/consumer_group_heartbeat.h"
#include "kafka/messages/delete_groups.h"
#include "kafka/messages/describe_groups.h"
#include "kafka/messages/find_coordinator.h"
#include "kafka/messages/list_groups.h"
#include "kafka/messages/offset_fetch.h"

namespace barnabas::api {
namespace {

using acl::Resource;

// A group is described only to a caller that may describe every topic in its assignments.
bool may_describe_topics(const kafka::ConsumerGroupDescribeResponse::DescribedGroup& group,
                         const acl::Access& access, acl::Operation operation) {
  std::set<std::string_view> topics;
  for (const auto& member : group.members) {
    for (const auto* assignment : {&member.assignment, &member.target_assignment}) {
      for (const auto& topic : assignment->topic_partitions) topics.insert(topic.topic_name);
    }
  }
  return std::ranges::all_of(topics, [&](std::string_view topic) {
    return access.check(operation, Resource::kTopic, topic);
  });
}

// Hides the offsets of topics that the caller may not describe. The read had no side effects.
class OffsetFilter {
 public:
  explicit OffsetFilter(const GuardedCall& call)
      : services_(call.services()),
        access_(call.access()),
        operation_(call.needed(Resource::kTopic)) {}

  // `all`: the request named no topics, so denied ones are left out instead of getting an error.
  template <class Topic>
  void apply(std::vector<Topic>& topics, bool all) const {
    if (all) {
      std::erase_if(topics, [&](const Topic& topic) { return error_of(topic, false) != 0; });
      return;
    }
    for (Topic& topic : topics) {
      const int16_t error = error_of(topic, true);
      if (error == 0) continue;
      for (auto& partition : topic.partitions) hide(partition, partition.partition_index, error);
    }
  }

  template <class Partition>
  static void hide(Partition& partition, int32_t index, int16_t error) {
    partition = Partition();
    partition.partition_index = index;
    partition.committed_offset = -1;
    partition.error_code = error;
  }

 private:
  template <class Topic>
  int16_t error_of(const Topic& topic, bool audited) const {
    std::optional<std::string> name(topic.name);
    if constexpr (requires { topic.topic_id; }) {
      if (!topic.topic_id.is_none()) name = topic_name_of(services_, topic.topic_id);
    }
    if (!name.has_value()) return code(kafka::ErrorCode::kUnknownTopicId);
    const bool allowed = audited ? access_.check(operation_, Resource::kTopic, *name)
                                 : access_.allows(operation_, Resource::kTopic, *name);
    return code(allowed ? kafka::ErrorCode::kNone : kafka::ErrorCode::kTopicAuthorizationFailed);
  }

  const Services& services_;
  acl::Access access_;
  acl::Operation operation_;
};

// Before version 8.
void guard_offsets_of_one_group(GuardedCall& call, const kafka::OffsetFetchRequest& message) {
  using Response = kafka::OffsetFetchResponse;
  const Denial denial = call.check(Resource::kGroup, message.group_id);
  if (!denial) {
    call.edit_response<Response>([filter = OffsetFilter(call), all = !message.topics.has_value()](
                                     Response& response) { filter.apply(response.topics, all); });
    return call.pass();
  }
  Response response;
  response.error_code = denial.code;
  if (call.version() < 2 && message.topics.has_value()) {
    for (const auto& topic : *message.topics) {
      auto& out = response.topics.emplace_back();
      out.name = topic.name;
      for (const int32_t index : topic.partition_indexes) {
        OffsetFilter::hide(out.partitions.emplace_back(), index, denial.code);
      }
    }
  }
  call.refuse(response, denial);
}

}  // namespace

void guard_offset_fetch(GuardedCall& call) {
  using Response = kafka::OffsetFetchResponse;
  kafka::OffsetFetchRequest message;
  if (!call.decode(message)) return;
  if (call.version() < 8) return guard_offsets_of_one_group(call, message);
  std::set<std::string_view> all_topics;
  for (const auto& group : message.groups) {
    if (!group.topics.has_value()) all_topics.insert(group.group_id);
  }
  call.pass_allowed<Response>(
      message, message.groups,
      [&](const auto& group) { return call.check(Resource::kGroup, group.group_id); },
      [](const auto& group, const Denial& denial, Response& response) {
        kAddDeniedGroup(group.group_id, denial, response);
      },
      [filter = OffsetFilter(call), all_topics = std::move(all_topics)](Response& response) {
        for (auto& group : response.groups) {
          filter.apply(group.topics, all_topics.contains(group.group_id));
        }
      });
}

void guard_find_coordinator(GuardedCall& call) {
  using Response = kafka::FindCoordinatorResponse;
  constexpr int8_t kTransactionKey = 1;
  kafka::FindCoordinatorRequest message;
  if (!call.decode(message)) return;
  const Resource resource =
      message.key_type == kTransactionKey ? Resource::kTransactionalId : Resource::kGroup;
  const auto no_coordinator = [](auto& out, const Denial& denial) {
    denial.write_to(out);
    out.node_id = -1;
    out.port = -1;
  };
  if (call.version() >= 4) {
    return call.pass_allowed<Response>(
        message, message.coordinator_keys,
        [&](std::string_view key) { return call.check(resource, key); },
        [no_coordinator](std::string_view key, const Denial& denial, Response& response) {
          auto& out = response.coordinators.emplace_back();
          out.key = key;
          no_coordinator(out, denial);
        });
  }
  const Denial denial = call.check(resource, message.key);
  if (!denial) return call.pass();
  Response response;
  no_coordinator(response, denial);
  call.refuse(response, denial);
}

void guard_describe_groups(GuardedCall& call) {
  kafka::DescribeGroupsRequest message;
  if (!call.decode(message)) return;
  drop_repeats(message.groups);
  call.pass_allowed<kafka::DescribeGroupsResponse>(
      message, message.groups,
      [&](std::string_view group) { return call.check(Resource::kGroup, group); },
      [version = call.version()](std::string_view group, const Denial& denial, auto& response) {
        auto& out = response.groups.emplace_back();
        out.group_id = group;
        out.error_code = denial.code;
        if (version >= 6) out.error_message = denial.message;
      });
}

void guard_consumer_group_describe(GuardedCall& call) {
  guard_modern_describe<kafka::ConsumerGroupDescribeRequest>(
      call, may_describe_topics, "The group consumes a topic that the client may not describe.");
}

void guard_consumer_group_heartbeat(GuardedCall& call) {
  guard_subscribing_heartbeat<kafka::ConsumerGroupHeartbeatRequest>(call);
}

void guard_delete_groups(GuardedCall& call) {
  using Response = kafka::DeleteGroupsResponse;
  kafka::DeleteGroupsRequest message;
  if (!call.decode(message)) return;
  drop_repeats(message.groups_names);
  call.pass_allowed<Response>(
      message, message.groups_names,
      [&](std::string_view group) { return call.check(Resource::kGroup, group); },
      [](std::string_view group, const Denial& denial, Response& response) {
        auto& out = response.results.emplace_back();
        out.group_id = group;
        denial.write_to(out);
      });
}

void guard_list_groups(GuardedCall& call) {
  using Response = kafka::ListGroupsResponse;
  if (!call.allowed_on_cluster()) {
    call.edit_response<Response>(
        [access = call.access(), operation = call.needed(Resource::kGroup)](Response& response) {
          std::erase_if(response.groups, [&](const auto& group) {
            return !access.allows(operation, Resource::kGroup, group.group_id);
          });
        });
  }
  call.pass();
}

}  // namespace barnabas::api
