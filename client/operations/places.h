// Resolves arguments ("board:0,3", "end", "@-5m") to partitions and offsets of this cluster.

#pragma once

#include <map>
#include <set>
#include <vector>

#include "client/kafka_admin/cluster_port.h"
#include "client/operations/arguments.h"

namespace barnabas::client {

// All partitions of a choice that names none. A partition that does not exist is a problem.
Result<std::set<TopicPartition>> expand(ClusterPort& brokers,
                                        const std::vector<TopicChoice>& choices,
                                        const std::string& tried);

struct Place {
  int64_t offset = -1;  // never outside of start..end
  int64_t start = -1;
  int64_t end = -1;
  ErrorCode code = ErrorCode::kNone;  // why none of this is known
};

// Where `position` is in each partition. `now_at` is what a shift counts from; a partition that is
// not in it counts from its end.
Result<std::map<TopicPartition, Place>> places_of(ClusterPort& brokers,
                                                  const std::set<TopicPartition>& partitions,
                                                  const Position& position,
                                                  const std::map<TopicPartition, int64_t>& now_at);

}  // namespace barnabas::client
