// The assignors that the leader of a classic group runs.

#pragma once

#include <map>

#include "cli/kafka_tools/consumer/consumer_options.h"

namespace barnabas::cli::kafka_tools {

struct Subscriber {
  std::string id;
  std::optional<std::string> instance_id;
  std::set<std::string> topics;
  PartitionSet owned;
  int32_t generation = -1;  // in which it got `owned`
};

using PartitionCounts = std::map<std::string, int32_t>;
using MemberAssignments = std::map<std::string, PartitionSet>;

// `assignor` is range, roundrobin, sticky or cooperative-sticky. The last one leaves a partition
// unassigned until its owner has revoked it.
MemberAssignments assign_partitions(std::string_view assignor, std::vector<Subscriber> members,
                                    const PartitionCounts& topics);

}  // namespace barnabas::cli::kafka_tools
