#include "cli/kafka_tools/reassignments.h"

#include <absl/algorithm/container.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include "client/kafka_admin/group_messages.h"
#include "kafka/errors.h"
#include "kafka/messages/alter_partition_reassignments.h"
#include "kafka/messages/incremental_alter_configs.h"
#include "kafka/messages/list_partition_reassignments.h"
#include "metadata/settings/move_settings.h"

namespace barnabas::cli::kafka_tools {
namespace {

constexpr size_t kReassignmentsPerRequest = 5000;

// By (resource type, name) and key. A key without a value is deleted.
using ThrottleChanges = std::map<std::pair<metadata::ResourceType, std::string>,
                                 std::map<std::string, std::optional<std::string>>>;

Result<void> first_error(const kafka::IncrementalAlterConfigsResponse& response) {
  for (const auto& result : response.responses) {
    const auto error = error_of(result);
    // A deleted topic or a removed broker has no throttle.
    if (error == ErrorCode::kNone || error == ErrorCode::kUnknownTopicOrPartition ||
        error == ErrorCode::kBrokerIdNotRegistered) {
      continue;
    }
    return code_error(error_of(result), result.error_message);
  }
  return {};
}

// A broker's settings can only be sent to that broker, so one that is down is skipped.
Result<void> change_throttles(WireCluster& cluster, const ThrottleChanges& changes) {
  using Response = kafka::IncrementalAlterConfigsResponse;
  std::set<int32_t> running;
  for (const client::Node& node : cluster.pool().nodes()) running.insert(node.id);
  std::map<std::optional<int32_t>, kafka::IncrementalAlterConfigsRequest> by_broker;
  for (const auto& [resource, values] : changes) {
    std::optional<int32_t> broker;
    if (int32_t id = 0; resource.first == metadata::ResourceType::kBroker &&
                        absl::SimpleAtoi(resource.second, &id)) {
      if (!running.contains(id)) continue;
      broker = id;
    }
    auto& entry = by_broker[broker].resources.emplace_back();
    entry.resource_type = static_cast<int8_t>(resource.first);
    entry.resource_name = resource.second;
    for (const auto& [key, value] : values) {
      auto& config = entry.configs.emplace_back();
      config.name = key;
      config.config_operation = static_cast<int8_t>(value.has_value() ? 0 : 1);
      config.value = value;
    }
  }
  for (const auto& [broker, request] : by_broker) {
    TRY_ASSIGN(const auto answer,
               as_result(broker.has_value() ? cluster.pool().ask_broker<Response>(*broker, request)
                                            : cluster.pool().ask<Response>(request)));
    TRY(first_error(answer.body));
  }
  return {};
}

std::vector<int32_t> ids_not_in(std::vector<int32_t> ids, const std::vector<int32_t>& others) {
  std::erase_if(ids, [&](int32_t id) { return absl::c_linear_search(others, id); });
  return ids;
}

}  // namespace

Result<ActiveReassignments> active_reassignments(WireCluster& cluster, int32_t timeout_ms) {
  kafka::ListPartitionReassignmentsRequest request;
  request.timeout_ms = timeout_ms;
  request.topics.reset();
  TRY_ASSIGN(const auto answer,
             as_result(cluster.pool().ask<kafka::ListPartitionReassignmentsResponse>(request)));
  TRY(check_code(error_of(answer.body), answer.body.error_message));
  ActiveReassignments out;
  for (const auto& topic : answer.body.topics) {
    for (const auto& partition : topic.partitions) {
      out[{std::string(topic.name), partition.partition_index}] = {
          partition.replicas, partition.adding_replicas, partition.removing_replicas};
    }
  }
  return out;
}

Result<Assignments> current_assignments(WireCluster& cluster, const std::set<std::string>& topics) {
  TRY_ASSIGN(const auto answer,
             as_result(cluster.pool().metadata(std::vector(topics.begin(), topics.end()))));
  Assignments out;
  for (const auto& topic : answer.body.topics) {
    const auto error = error_of(topic);
    if (error == ErrorCode::kUnknownTopicOrPartition) continue;
    if (error != ErrorCode::kNone) {
      return code_error(error_of(topic), std::nullopt);
    }
    for (const auto& partition : topic.partitions) {
      out[{std::string(topic.name.value_or("")), partition.partition_index}] =
          partition.replica_nodes;
    }
  }
  return out;
}

Result<std::map<TopicPartition, std::string>> alter_reassignments(WireCluster& cluster,
                                                                  const Assignments& targets,
                                                                  bool allow_factor_change) {
  std::map<TopicPartition, std::string> refused;
  for (auto next = targets.begin(); next != targets.end();) {
    kafka::AlterPartitionReassignmentsRequest request;
    request.allow_replication_factor_change = allow_factor_change;
    for (size_t i = 0; i < kReassignmentsPerRequest && next != targets.end(); ++i, ++next) {
      auto& partition = client::element_for(request.topics, next->first);
      if (!next->second.empty()) partition.replicas = next->second;
    }
    TRY_ASSIGN(const auto answer,
               as_result(cluster.pool().ask<kafka::AlterPartitionReassignmentsResponse>(request)));
    TRY(check_code(error_of(answer.body), answer.body.error_message));
    for (const auto& topic : answer.body.responses) {
      for (const auto& partition : topic.partitions) {
        if (error_of(partition) == ErrorCode::kNone) continue;
        refused[{std::string(topic.name), partition.partition_index}] =
            sentence(error_of(partition), partition.error_message);
      }
    }
  }
  return refused;
}

Result<void> set_throttles(WireCluster& cluster, const ActiveReassignments& active,
                           const Assignments& current, const Assignments& targets, int64_t rate) {
  Assignments sources;
  Assignments destinations;
  for (const auto& [id, move] : active) {
    sources[id] = ids_not_in(move.replicas, move.adding);
    destinations[id] = move.adding;
  }
  for (const auto& [id, target] : targets) {
    destinations[id] = ids_not_in(target, sources.try_emplace(id, current.at(id)).first->second);
  }
  ThrottleChanges changes;
  const auto add = [&](const Assignments& replicas, const char* key) {
    for (const auto& [id, brokers] : replicas) {
      auto& values = changes[{metadata::ResourceType::kTopic, id.topic}];
      std::string& list = *values.try_emplace(key, "").first->second;
      for (const int32_t broker : brokers) {
        absl::StrAppend(&list, list.empty() ? "" : ",", id.partition, ":", broker);
        auto& rates = changes[{metadata::ResourceType::kBroker, std::to_string(broker)}];
        rates[metadata::kLeaderThrottledRate] = std::to_string(rate);
        rates[metadata::kFollowerThrottledRate] = std::to_string(rate);
      }
    }
  };
  add(sources, metadata::kLeaderThrottledReplicas);
  add(destinations, metadata::kFollowerThrottledReplicas);
  return change_throttles(cluster, changes);
}

Result<void> set_log_dir_throttles(WireCluster& cluster, const std::set<int32_t>& brokers,
                                   int64_t rate) {
  ThrottleChanges changes;
  for (const int32_t broker : brokers) {
    auto& values = changes[{metadata::ResourceType::kBroker, std::to_string(broker)}];
    values[metadata::kLogDirThrottledRate] = std::to_string(rate);
  }
  return change_throttles(cluster, changes);
}

Result<void> clear_throttles(WireCluster& cluster, const std::set<int32_t>& brokers,
                             const std::set<std::string>& topics) {
  ThrottleChanges changes;
  for (const int32_t broker : brokers) {
    auto& values = changes[{metadata::ResourceType::kBroker, std::to_string(broker)}];
    values[metadata::kLeaderThrottledRate].reset();
    values[metadata::kFollowerThrottledRate].reset();
    values[metadata::kLogDirThrottledRate].reset();
  }
  for (const std::string& topic : topics) {
    auto& values = changes[{metadata::ResourceType::kTopic, topic}];
    values[metadata::kLeaderThrottledReplicas].reset();
    values[metadata::kFollowerThrottledReplicas].reset();
  }
  return change_throttles(cluster, changes);
}

}  // namespace barnabas::cli::kafka_tools
