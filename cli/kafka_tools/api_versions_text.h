// The output of kafka-broker-api-versions and of kafka-cluster api-versions.

#pragma once

#include <ostream>

#include "cli/kafka_tools/framework/setting.h"

namespace barnabas::cli::kafka_tools {

// Prints every broker, and fails if one could not be asked.
Result<void> print_api_versions(WireCluster& cluster, std::ostream& out);

}  // namespace barnabas::cli::kafka_tools
