// kafka-run-class: runs a tool by the name of its Java class.

#pragma once

#include <string>
#include <vector>

#include "cli/kafka_tools/framework/tools.h"

namespace barnabas::cli::kafka_tools {

int run_class(const std::vector<std::string>& words, Streams streams);

}  // namespace barnabas::cli::kafka_tools
