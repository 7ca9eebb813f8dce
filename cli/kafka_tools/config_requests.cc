#include "cli/kafka_tools/config_requests.h"

#include <absl/strings/numbers.h>

#include <algorithm>

#include "kafka/messages/incremental_alter_configs.h"
#include "kafka/messages/list_config_resources.h"

namespace barnabas::cli::kafka_tools {
namespace {

template <class Response, class Request>
Result<client::Received<Response>> ask_config_owner(WireCluster& cluster, ConfigType type,
                                                    const std::string& name,
                                                    const Request& request) {
  const bool of_broker = type == ConfigType::kBroker || type == ConfigType::kBrokerLogger;
  if (int32_t id = 0; of_broker && absl::SimpleAtoi(name, &id)) {
    return as_result(cluster.pool().ask_broker<Response>(id, request));
  }
  return as_result(cluster.pool().ask<Response>(request));
}

}  // namespace

Result<std::set<std::string>> list_config_names(WireCluster& cluster, ConfigType type) {
  kafka::ListConfigResourcesRequest request;
  request.resource_types = {static_cast<int8_t>(type)};
  TRY_ASSIGN(const auto listed,
             as_result(cluster.pool().ask<kafka::ListConfigResourcesResponse>(request)));
  TRY(check_code(error_of(listed.body), std::nullopt));
  std::set<std::string> names;
  for (const auto& resource : listed.body.config_resources) names.emplace(resource.resource_name);
  return names;
}

Result<client::Received<kafka::DescribeConfigsResponse>> read_configs(WireCluster& cluster,
                                                                      ConfigType type,
                                                                      const std::string& name) {
  kafka::DescribeConfigsRequest request;
  request.include_synonyms = true;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = static_cast<int8_t>(type);
  resource.resource_name = name;
  resource.configuration_keys.reset();
  TRY_ASSIGN(auto response,
             ask_config_owner<kafka::DescribeConfigsResponse>(cluster, type, name, request));
  for (auto& result : response.body.results) {
    std::ranges::sort(result.configs, {}, [](const auto& config) { return config.name; });
  }
  return response;
}

Result<void> write_configs(WireCluster& cluster, ConfigType type, const std::string& name,
                           const std::map<std::string, std::string>& additions,
                           const std::vector<std::string>& removals) {
  kafka::IncrementalAlterConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = static_cast<int8_t>(type);
  resource.resource_name = name;
  for (const auto& [key, value] : additions) {
    auto& config = resource.configs.emplace_back();
    config.name = key;
    config.config_operation = 0;
    config.value = value;
  }
  for (const std::string& key : removals) {
    auto& config = resource.configs.emplace_back();
    config.name = key;
    config.config_operation = 1;
    config.value.reset();
  }
  TRY_ASSIGN(const auto response, ask_config_owner<kafka::IncrementalAlterConfigsResponse>(
                                      cluster, type, name, request));
  for (const auto& result : response.body.responses) {
    TRY(check_code(error_of(result), result.error_message));
  }
  return {};
}

}  // namespace barnabas::cli::kafka_tools
