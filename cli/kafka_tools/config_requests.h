// The config requests that kafka-configs and kafka-client-metrics share.

#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "cli/kafka_tools/framework/setting.h"
#include "kafka/messages/describe_configs.h"

namespace barnabas::cli::kafka_tools {

// Kafka's config resource types. kClient, for quotas and credentials, is not one of them.
enum class ConfigType : int8_t {
  kClient = -1,
  kTopic = 2,
  kBroker = 4,
  kBrokerLogger = 8,
  kClientMetrics = 16,
  kGroup = 32,
};

Result<std::set<std::string>> list_config_names(WireCluster& cluster, ConfigType type);
// A broker's configs and loggers are requested from that broker. Configs are sorted by name.
Result<client::Received<kafka::DescribeConfigsResponse>> read_configs(WireCluster& cluster,
                                                                      ConfigType type,
                                                                      const std::string& name);
Result<void> write_configs(WireCluster& cluster, ConfigType type, const std::string& name,
                           const std::map<std::string, std::string>& additions,
                           const std::vector<std::string>& removals);

}  // namespace barnabas::cli::kafka_tools
