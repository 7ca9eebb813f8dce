#include "client/operations/node_changes.h"

#include <absl/strings/numbers.h>

#include <algorithm>

#include "client/kafka_admin/wire_cluster.h"
#include "kafka/messages/incremental_alter_configs.h"
#include "metadata/settings/runtime_keys.h"

namespace barnabas::client {
namespace {

constexpr int8_t kLoggerResource = 8;

Result<Connection*> link_to_node(WireCluster& brokers, const ConfigTarget& node,
                                 const std::string& tried) {
  TRY(brokers.pool().refresh({}, tried));
  int32_t id = 0;
  return brokers.pool().node(absl::SimpleAtoi(node.name, &id) ? id : -1, tried);
}

}  // namespace

Result<std::vector<Setting>> log_levels(WireCluster& brokers, const ConfigTarget& node) {
  const std::string tried = "read the log levels of " + name_of(node);
  TRY_ASSIGN(const auto values, brokers.configs(link_to_node(brokers, node, tried), kLoggerResource,
                                                node.name, tried, ""));
  std::vector<Setting> out;
  for (const ConfigValue& logger : values) {
    out.push_back({logger.key, logger.value.value_or(""), "node"});
  }
  return out;
}

bool needs_broker(WireCluster& brokers, const ConfigTarget& node, const ConfigOptions& options) {
  const auto is_store = [](const std::string& name) {
    const ConfigKey* const key = metadata::find_runtime_key(name);
    return key != nullptr && key->has_effect && key->name != name;
  };
  return std::ranges::any_of(options.changes,
                             [&](const auto& one) { return is_store(one.first); }) ||
         (std::ranges::any_of(options.unset, is_store) &&
          link_to_node(brokers, node, "").has_value());
}

Result<void> alter_at_broker(WireCluster& brokers, const ConfigTarget& node,
                             const ConfigOptions& options, const std::string& tried) {
  kafka::IncrementalAlterConfigsRequest request;
  request.validate_only = options.validate_only;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = options.loggers ? kLoggerResource : int8_t{kBroker};
  resource.resource_name = node.name;
  const auto add = [&](const std::string& key, std::optional<std::string_view> value) {
    constexpr int8_t kSetConfig = 0, kDeleteConfig = 1;
    auto& config = resource.configs.emplace_back();
    config.name = key;
    config.config_operation = value.has_value() ? kSetConfig : kDeleteConfig;
    config.value = value;
  };
  for (const auto& [key, value] : options.changes) add(key, value);
  for (const std::string& key : options.unset) add(key, std::nullopt);
  TRY_ASSIGN(const auto response, brokers.pool().call<kafka::IncrementalAlterConfigsResponse>(
                                      link_to_node(brokers, node, tried), request, tried));
  for (const auto& result : response.body.responses) {
    if (error_of(result) == ErrorCode::kNone) continue;
    return problem_of(error_of(result), result.error_message.value_or(""), tried, "");
  }
  return {};
}

}  // namespace barnabas::client
