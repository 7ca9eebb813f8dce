#include <algorithm>
#include <string_view>
#include <utility>

#include "broker/api/access/guarded_call.h"
#include "broker/api/access/guards.h"
#include "broker/api/config_resources.h"
#include "broker/api/repeats.h"
#include "kafka/messages/alter_configs.h"
#include "kafka/messages/create_partitions.h"
#include "kafka/messages/create_topics.h"
#include "kafka/messages/delete_topics.h"
#include "kafka/messages/describe_configs.h"
#include "kafka/messages/incremental_alter_configs.h"
#include "metadata/settings/config_keys.h"
#include "metadata/settings/group_settings.h"

namespace barnabas::api {
namespace {

using acl::Operation;
using acl::Resource;

// Brokers write dead letters on behalf of the caller that sets the topic, so it needs Write there.
template <class Group>
Denial check_group_settings(GuardedCall& call, const Group& group) {
  if (const Denial denial = call.check(Resource::kGroup, group.resource_name)) return denial;
  if constexpr (requires { group.configs; }) {
    for (const auto& config : group.configs) {
      if (config.name != metadata::kDeadLetterTopicKey) continue;
      if constexpr (requires { config.config_operation; }) {
        constexpr int8_t kDelete = 1;
        if (config.config_operation == kDelete) continue;
      }
      const std::string topic = metadata::normalized_value(*metadata::find_group_key(config.name),
                                                           config.value.value_or(""));
      if (topic.empty() || call.access().check(Operation::kWrite, Resource::kTopic, topic))
        continue;
      return {code(kafka::ErrorCode::kTopicAuthorizationFailed),
              "Write is denied on the dead letter topic."};
    }
  }
  return {};
}

// Every config resource other than a topic or a group belongs to the cluster.
template <class Response, class Message, class Results>
void guard_config_resources(GuardedCall& call, Message& message, Results Response::* results) {
  call.pass_allowed<Response>(
      message, message.resources,
      [&](const auto& resource) {
        if (resource.resource_type == kGroupResource) return check_group_settings(call, resource);
        return resource.resource_type == kTopicResource
                   ? call.check(Resource::kTopic, resource.resource_name)
                   : call.check(Resource::kCluster);
      },
      [results](const auto& resource, const Denial& denial, Response& response) {
        auto& out = (response.*results).emplace_back();
        out.resource_type = resource.resource_type;
        out.resource_name = resource.resource_name;
        denial.write_to(out);
      });
}

// A caller that may describe a topic may also learn that it does not exist.
Denial check_deletion(GuardedCall& call, std::string_view name) {
  if (call.allowed_on_cluster()) return {};
  const bool may_describe = call.access().allows(Operation::kDescribe, Resource::kTopic, name);
  const Denial denial = call.check(Resource::kTopic, name);
  if (!may_describe) {
    if (denial) return denial;
    call.access().check(Operation::kDescribe, Resource::kTopic, name);  // for the audit log
    return {code(kafka::ErrorCode::kTopicAuthorizationFailed), "Describe is denied on this topic."};
  }
  bool exists = true;
  if (denial) {
    call.services().session.with_image(
        [&](const metadata::Image& image) { exists = image.topic_by_name(name) != nullptr; });
  }
  if (exists) return denial;
  return {code(kafka::ErrorCode::kUnknownTopicOrPartition), "The topic does not exist."};
}

void guard_deletion_by_id(GuardedCall& call, bool is_current) {
  using Response = kafka::DeleteTopicsResponse;
  kafka::DeleteTopicsRequest message;
  if (!call.decode(message)) return;
  call.pass_allowed<Response>(
      message, message.topics,
      [&](const auto& topic) {
        Denial denial;
        if (topic.name.has_value()) denial = check_deletion(call, *topic.name);
        if (!denial && !topic.topic_id.is_none()) denial = call.check_topic_id(topic.topic_id);
        if (!is_current && denial.code == code(kafka::ErrorCode::kUnknownTopicId)) {
          return Denial{code(kafka::ErrorCode::kRequestTimedOut),
                        "This broker does not know the id, and cannot ask the controller."};
        }
        return denial;
      },
      [](const auto& topic, const Denial& denial, Response& response) {
        auto& out = response.responses.emplace_back();
        out.name = topic.name;
        out.topic_id = topic.topic_id;
        denial.write_to(out);
      });
}

}  // namespace

void guard_create_topics(GuardedCall& call) {
  using Response = kafka::CreateTopicsResponse;
  kafka::CreateTopicsRequest message;
  if (!call.decode(message)) return;
  call.pass_allowed<Response>(
      message, message.topics,
      [&](const auto& topic) { return call.check(Resource::kTopic, topic.name); },
      [](const auto& topic, const Denial& denial, Response& response) {
        auto& out = response.topics.emplace_back();
        out.name = topic.name;
        out.configs.reset();
        denial.write_to(out);
      },
      [access = call.access()](Response& response) {
        for (auto& topic : response.topics) {
          if (topic.error_code != 0 ||
              access.allows(Operation::kDescribeConfigs, Resource::kTopic, topic.name)) {
            continue;
          }
          topic.topic_config_error_code = code(kafka::ErrorCode::kTopicAuthorizationFailed);
          topic.num_partitions = -1;
          topic.replication_factor = -1;
          topic.configs.emplace();
        }
      });
}

void guard_delete_topics(GuardedCall& call) {
  using Response = kafka::DeleteTopicsResponse;
  kafka::DeleteTopicsRequest message;
  if (!call.decode(message)) return;
  if (call.version() < 6) {
    return call.pass_allowed<Response>(
        message, message.topic_names,
        [&](std::string_view name) { return check_deletion(call, name); },
        [](std::string_view name, const Denial& denial, Response& response) {
          auto& out = response.responses.emplace_back();
          out.name = name;
          denial.write_to(out);
        });
  }
  // UNKNOWN_TOPIC_ID tells the client that its topic is gone, so never send it from a stale image.
  const bool knows_all =
      call.allowed_on_cluster() || std::ranges::all_of(message.topics, [&](const auto& topic) {
        return topic.topic_id.is_none() ||
               topic_name_of(call.services(), topic.topic_id).has_value();
      });
  knows_all ? guard_deletion_by_id(call, /*is_current=*/true)
            : call.after_catching_up(guard_deletion_by_id);
}

void guard_create_partitions(GuardedCall& call) {
  using Response = kafka::CreatePartitionsResponse;
  kafka::CreatePartitionsRequest message;
  if (!call.decode(message)) return;
  call.pass_allowed<Response>(
      message, message.topics,
      [&](const auto& topic) { return call.check(Resource::kTopic, topic.name); },
      [](const auto& topic, const Denial& denial, Response& response) {
        auto& out = response.results.emplace_back();
        out.name = topic.name;
        denial.write_to(out);
      });
}

void guard_describe_configs(GuardedCall& call) {
  kafka::DescribeConfigsRequest message;
  if (!call.decode(message)) return;
  drop_repeats(message.resources, [](const auto& resource) {
    return std::pair(resource.resource_type, resource.resource_name);
  });
  guard_config_resources(call, message, &kafka::DescribeConfigsResponse::results);
}

void guard_alter_configs(GuardedCall& call) {
  kafka::AlterConfigsRequest message;
  if (!call.decode(message)) return;
  guard_config_resources(call, message, &kafka::AlterConfigsResponse::responses);
}

void guard_incremental_alter_configs(GuardedCall& call) {
  kafka::IncrementalAlterConfigsRequest message;
  if (!call.decode(message)) return;
  guard_config_resources(call, message, &kafka::IncrementalAlterConfigsResponse::responses);
}

}  // namespace barnabas::api
