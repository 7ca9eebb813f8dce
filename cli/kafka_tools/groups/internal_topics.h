// The repartition and changelog topics of a Kafka Streams application.

#pragma once

#include <set>
#include <string>

#include "cli/kafka_tools/framework/setting.h"

namespace barnabas::cli::kafka_tools {

// Whether Kafka Streams could have given this name to a topic of the application.
bool has_internal_topic_name(const std::string& application, const std::string& topic);

// A topic that does not exist counts as deleted.
Result<void> delete_internal_topics(WireCluster& cluster, const std::set<std::string>& names);

}  // namespace barnabas::cli::kafka_tools
