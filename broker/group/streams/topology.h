// Checks a topology, and derives its tasks and its internal topics' partitions from the cluster's
// topics. Pure functions.

#pragma once

#include <absl/status/status.h>

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/group/assignment/catalog.h"
#include "broker/group/state/streams_commands.h"

namespace barnabas::group {

inline constexpr size_t kMaxSubtopologies = 1000;
inline constexpr size_t kMaxSubtopologyIdBytes = 15;          // Kafka Streams uses numbers
inline constexpr size_t kMaxTopologyBytes = size_t{4} << 20;  // by Topology::bytes()
inline constexpr int64_t kMaxStreamsTasks = 30'000;           // active ones, of one group

// InvalidArgument if no topics could ever make it ready. Topic names are checked by the caller.
absl::Status check_topology(const Topology& topology);

struct ConfiguredTopology {
  std::optional<StreamsStatus> problem;  // nullopt: the group is ready
  // Empty unless the source topics exist and fit together.
  std::map<std::string, int32_t> tasks;       // the count of each subtopology
  std::map<std::string, int32_t> partitions;  // of each source topic and internal topic
  std::vector<InternalTopicSpec> missing;     // internal topics, with their partition counts
  int64_t hash = 0;                           // metadata_hash() of the topics that exist
};

// `topology` has passed check_topology().
ConfiguredTopology configure_topology(const Topology& topology, const Catalog& catalog,
                                      int64_t max_tasks);

}  // namespace barnabas::group
