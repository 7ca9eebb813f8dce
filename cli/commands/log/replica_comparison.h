// Compares the committed records of one partition's replicas, a few megabytes at a time.
//
// Replicas apply retention and compaction at different times. So the comparison starts at the
// highest log start offset and ends at the lowest high watermark, and a record that only some
// replicas have is a difference only if compaction cannot have removed it from the others.

#pragma once

#include <string>
#include <vector>

#include "cli/framework/client_names.h"

namespace barnabas::cli {

// Further findings in a partition end its comparison.
inline constexpr size_t kMaxFindingsPerPartition = 100;

struct ReplicaFinding {
  int32_t broker = -1;
  int64_t first_offset = -1;
  int64_t last_offset = -1;  // -1: up to the end
  std::string reason;
  bool unchecked = false;  // the replica could not be reached, so nothing is known against it
};

struct ReplicaComparison {
  int64_t offsets = 0;  // that were compared
  std::vector<ReplicaFinding> findings;
};

// The others are compared with the first of `replicas` that can be read. Of a `tiered`
// partition, only the records in the leader's local log are compared.
ReplicaComparison compare_replicas(ClusterPort& brokers, const TopicPartition& partition,
                                   std::vector<int32_t> replicas, bool tiered);

}  // namespace barnabas::cli
