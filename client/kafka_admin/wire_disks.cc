#include "client/kafka_admin/wire_disks.h"

#include <absl/strings/str_cat.h>

#include "kafka/messages/alter_replica_log_dirs.h"
#include "kafka/messages/describe_log_dirs.h"
#include "kafka/messages/incremental_alter_configs.h"

namespace barnabas::client {

// Fresh metadata leaves out a broker that is starting, whose list of replicas is incomplete.
Result<Connection*> WireDisks::connect(int32_t broker, const std::string& tried) {
  TRY(pool_.refresh({}, tried));
  return pool_.node(broker, tried);
}

Result<std::vector<int32_t>> WireDisks::running_brokers() {
  TRY(pool_.refresh({}, "list the brokers"));
  std::vector<int32_t> ids;
  for (const Node& node : pool_.nodes()) ids.push_back(node.id);
  return ids;
}

Result<BrokerDisks> WireDisks::describe(int32_t broker) {
  const std::string tried = absl::StrCat("list the log directories of broker ", broker);
  kafka::DescribeLogDirsRequest request;
  request.topics.reset();  // all
  TRY_ASSIGN(const auto response,
             pool_.call<kafka::DescribeLogDirsResponse>(connect(broker, tried), request, tried));
  const kafka::DescribeLogDirsResponse& body = response.body;
  if (error_of(body) != ErrorCode::kNone) return problem_of(error_of(body), "", tried, "");
  BrokerDisks disks{broker, {}};
  for (const auto& result : body.results) {
    LogDirectory directory{.path = std::string(result.log_dir),
                           .total_bytes = result.total_bytes,
                           .free_bytes = result.usable_bytes,
                           .online = error_of(result) == ErrorCode::kNone,
                           .cordoned = result.is_cordoned};
    for (const auto& topic : result.topics) {
      for (const auto& partition : topic.partitions) {
        auto& sizes = partition.is_future_key ? directory.futures : directory.replicas;
        sizes[{std::string(topic.name), partition.partition_index}] = partition.partition_size;
      }
    }
    disks.directories.push_back(std::move(directory));
  }
  return disks;
}

Result<std::map<TopicPartition, ErrorCode>> WireDisks::move(int32_t broker,
                                                            const ReplicaPaths& to) {
  const std::string tried = absl::StrCat("move replicas between the disks of broker ", broker);
  std::map<std::string_view, std::map<std::string_view, std::vector<int32_t>>> by_path;
  for (const auto& [replica, path] : to) by_path[path][replica.topic].push_back(replica.partition);
  kafka::AlterReplicaLogDirsRequest request;
  for (const auto& [path, topics] : by_path) {
    auto& directory = request.dirs.emplace_back();
    directory.path = path;
    for (const auto& [name, partitions] : topics) {
      auto& topic = directory.topics.emplace_back();
      topic.name = name;
      topic.partitions = partitions;
    }
  }
  TRY_ASSIGN(const auto response, pool_.call<kafka::AlterReplicaLogDirsResponse>(
                                      connect(broker, tried), request, tried));
  std::map<TopicPartition, ErrorCode> codes;
  for (const auto& topic : response.body.results) {
    for (const auto& partition : topic.partitions) {
      const TopicPartition replica{std::string(topic.topic_name), partition.partition_index};
      if (to.contains(replica)) codes[replica] = error_of(partition);
    }
  }
  if (codes.size() == to.size()) return codes;
  return pool_.broken(absl::InternalError("the response leaves out a replica"), tried);
}

Result<void> WireDisks::configure(int32_t broker, const std::string& key,
                                  const std::optional<std::string>& value) {
  constexpr int8_t kBrokerType = 4, kSetValue = 0, kDeleteValue = 1;
  const std::string name = absl::StrCat(broker);
  const std::string tried = absl::StrCat("set ", key, " of broker ", name);
  kafka::IncrementalAlterConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = kBrokerType;
  resource.resource_name = name;
  auto& config = resource.configs.emplace_back();
  config.name = key;
  config.config_operation = value.has_value() ? kSetValue : kDeleteValue;
  config.value = value;
  TRY_ASSIGN(const auto response, pool_.call<kafka::IncrementalAlterConfigsResponse>(
                                      connect(broker, tried), request, tried));
  for (const auto& result : response.body.responses) {
    if (error_of(result) == ErrorCode::kNone) continue;
    return problem_of(error_of(result), result.error_message.value_or(""), tried, "");
  }
  return {};
}

}  // namespace barnabas::client
