// The tools of this folder.

#pragma once

#include <string>
#include <vector>

#include "cli/kafka_tools/framework/tools.h"

namespace barnabas::cli::kafka_tools {

int share_groups(const std::vector<std::string>& words, Streams streams);
int console_share_consumer(const std::vector<std::string>& words, Streams streams);
int list_all_groups(const std::vector<std::string>& words, Streams streams);

}  // namespace barnabas::cli::kafka_tools
