// kafka-topics --describe, and which topics a --topic pattern means.

#pragma once

#include <map>
#include <string>
#include <vector>

#include "cli/kafka_tools/framework/setting.h"

namespace barnabas::cli::kafka_tools {

// --topic-id, which applies only to --describe, and only if it is not the zero ID.
std::optional<std::string> described_topic_id(const Arguments& arguments);

// In alphabetical order; all of them without --topic.
Result<std::vector<std::string>> topic_names(WireCluster& cluster, const Arguments& arguments);

// One line a topic and one a partition, as the filters among the flags ask.
Result<void> describe_topics(WireCluster& cluster, const Arguments& arguments,
                             const std::vector<std::string>& names, Streams streams);

}  // namespace barnabas::cli::kafka_tools
