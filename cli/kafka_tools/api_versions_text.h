// The output of kafka-broker-api-versions and of kafka-cluster api-versions.

#pragma once

#include <absl/status/status.h>

#include <ostream>

#include "cli/kafka_tools/framework/setting.h"

namespace barnabas::cli::kafka_tools {

// Prints every broker, and fails if one could not be asked.
absl::Status print_api_versions(WireCluster& cluster, std::ostream& out);

}  // namespace barnabas::cli::kafka_tools
