// Turns a broker's DescribeConfigs response, which has Kafka's shape, into the values in effect.

#pragma once

#include <vector>

#include "client/kafka_admin/cluster_port.h"

namespace barnabas::client {

// Fills in absent values such as log.retention.ms, adds the throttles that are not set, and leaves
// out the keys that the broker does not read, unless its file sets them.
std::vector<ConfigValue> effective_node_values(const std::vector<ConfigValue>& described);

}  // namespace barnabas::client
