// Decides what the old source must truncate to become a copy of the cluster that promoted.

#pragma once

#include <map>
#include <string>
#include <vector>

#include "cli/framework/client_names.h"

namespace barnabas::cli {

// A partition of this cluster, the old source.
struct ReversedPartition {
  TopicPartition partition;
  int64_t start = 0;
  int64_t end = 0;
  int64_t copied_end = 0;  // the other cluster copied the records below this offset
  bool emptied = false;    // all records are deleted, and copied again

  // The records that only this cluster has, counted in offsets.
  int64_t truncated_records() const;
  int64_t kept_end() const { return emptied ? 0 : copied_end; }
};

struct ReversePlan {
  proto::CreateMirrorRequest request;  // without the source's address, file and cluster id
  std::vector<ReversedPartition> partitions;
  // By group: the offsets that point into the truncated records, and where they must go.
  std::map<std::string, std::map<TopicPartition, int64_t>> rewound;
  std::vector<std::string> warnings;
};

// `promoted`: the other cluster's mirror, with its partitions. The clients are of this cluster.
Result<ReversePlan> plan_reversal(const proto::MirrorView& promoted, AdminClient& client,
                                  ClusterPort& brokers);

}  // namespace barnabas::cli
