// The actions of kafka-streams-groups that take --group or --all-groups, which give `names`.

#pragma once

#include <string>
#include <vector>

#include "cli/kafka_tools/framework/setting.h"

namespace barnabas::cli::kafka_tools {

using StreamsGroupAction = Result<void>(WireCluster& cluster, const Arguments& arguments,
                                        const std::vector<std::string>& names, Streams streams);

StreamsGroupAction describe_streams_groups;
StreamsGroupAction delete_streams_groups;
StreamsGroupAction reset_streams_offsets;
StreamsGroupAction delete_streams_offsets;

}  // namespace barnabas::cli::kafka_tools
