#include "console/history/permissions.h"

#include "kafka/messages/describe_cluster.h"
#include "kafka/messages/metadata.h"

namespace barnabas::console {
namespace {

// `operations` has a bit for each allowed operation.
bool has_operation(int32_t operations, acl::Operation operation) {
  return ((static_cast<uint32_t>(operations) >> static_cast<uint32_t>(operation)) & 1U) != 0;
}

}  // namespace

bool may_describe_cluster(client::BrokerPool& pool) {
  kafka::DescribeClusterRequest request;
  request.include_cluster_authorized_operations = true;
  const auto response = pool.ask<kafka::DescribeClusterResponse>(request);
  return response.ok() &&
         has_operation(response->body.cluster_authorized_operations, acl::Operation::kDescribe);
}

std::map<std::string, Uuid> topics_that_allow(client::BrokerPool& pool, acl::Operation operation,
                                              const std::set<std::string>& topics) {
  if (topics.empty()) return {};
  kafka::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.include_topic_authorized_operations = true;
  for (const std::string& topic : topics) request.topics->emplace_back().name = topic;
  const auto response = pool.ask<kafka::MetadataResponse>(request);
  if (!response.ok()) return {};
  std::map<std::string, Uuid> allowed;
  for (const auto& topic : response->body.topics) {
    if (client::error_of(topic) == kafka::ErrorCode::kNone &&
        has_operation(topic.topic_authorized_operations, operation)) {
      allowed[std::string(topic.name.value_or(""))] = topic.topic_id;
    }
  }
  return allowed;
}

}  // namespace barnabas::console
