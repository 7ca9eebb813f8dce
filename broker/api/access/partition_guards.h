// The guard of the APIs whose request and response are lists of topics with partitions.

#pragma once

#include "broker/api/access/guarded_call.h"
#include "kafka/messages/delete_records.h"
#include "kafka/messages/describe_producers.h"
#include "kafka/messages/list_offsets.h"
#include "kafka/messages/offset_commit.h"
#include "kafka/messages/offset_delete.h"
#include "kafka/messages/offset_for_leader_epoch.h"
#include "kafka/messages/txn_offset_commit.h"

namespace barnabas::api {
namespace guard_fields {

// The schemas have two names for each of these fields.
auto& name(auto& topic) {
  if constexpr (requires { topic.name; }) {
    return topic.name;
  } else {
    return topic.topic;
  }
}

auto& partitions(auto& topic) {
  if constexpr (requires { topic.partitions; }) {
    return topic.partitions;
  } else {
    return topic.partition_indexes;
  }
}

auto& index(auto& partition) {
  if constexpr (requires { partition.partition_index; }) {
    return partition.partition_index;
  } else if constexpr (requires { partition.partition; }) {
    return partition.partition;
  } else {
    return partition;
  }
}

}  // namespace guard_fields

template <class Topic, class Response>
void add_denied_topic(const Topic& topic, const Denial& denial, Response& response) {
  auto& out = response.topics.emplace_back();
  guard_fields::name(out) = guard_fields::name(topic);
  if constexpr (requires { topic.topic_id; }) out.topic_id = topic.topic_id;
  for (const auto& asked : guard_fields::partitions(topic)) {
    auto& partition = out.partitions.emplace_back();
    guard_fields::index(partition) = guard_fields::index(asked);
    partition.error_code = denial.code;
    if constexpr (requires { partition.low_watermark; }) partition.low_watermark = -1;
  }
}

template <class Message, class Response>
void guard_partitions(GuardedCall& call) {
  Message message;
  if (!call.decode(message)) return;
  using Topic = typename decltype(message.topics)::value_type;
  if (const Denial denial = call.check_request(message)) {
    Response response;
    if constexpr (requires { response.error_code; }) {
      response.error_code = denial.code;
    } else {
      for (const Topic& topic : message.topics) add_denied_topic(topic, denial, response);
    }
    return call.refuse(response, denial);
  }
  const auto judge = [&](const auto& topic) {
    if constexpr (requires { topic.topic_id; }) {
      if (!topic.topic_id.is_none()) return call.check_topic_id(topic.topic_id);
    }
    return call.check(acl::Resource::kTopic, guard_fields::name(topic));
  };
  call.pass_allowed<Response>(message, message.topics, judge, &add_denied_topic<Topic, Response>);
}

}  // namespace barnabas::api
