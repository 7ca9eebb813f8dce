// kafka-streams-groups: lists, describes and deletes streams groups, and resets their offsets.

#pragma once

#include <string>
#include <vector>

#include "cli/kafka_tools/framework/tools.h"

namespace barnabas::cli::kafka_tools {

int run_streams_groups(const std::vector<std::string>& words, Streams streams);

}  // namespace barnabas::cli::kafka_tools
