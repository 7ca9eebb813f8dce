// Compares a mirrored partition with its source, as consumers of the two leaders see them.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "tests/simulation/cluster/cluster.h"

namespace barnabas::simulation {

// The active controller's committed image; nullptr while there is none.
const metadata::Image* image_of(Cluster& cluster);
const metadata::PartitionImage* state_of(Cluster& cluster, const std::string& topic, int32_t index);
// nullptr unless the replica leads in the committed epoch.
std::shared_ptr<partition::Partition> leader_of(Cluster& cluster, const std::string& topic,
                                                int32_t index);

struct SeenRecord {
  std::string key;
  std::optional<std::string> value;
  int64_t timestamp_ms = 0;
  friend bool operator==(const SeenRecord&, const SeenRecord&) = default;
};

// By offset, from the local log start to the last stable offset or the high watermark.
absl::StatusOr<std::map<int64_t, SeenRecord>> read_records(partition::Partition& leader,
                                                           bool committed, Offset from = Offset{0});

// Why the copy has not caught up; empty: it has.
std::string lag_of(partition::Partition& source, partition::Partition& copy);

// The first difference of two logs that have caught up; empty: there is none. In a compacted topic,
// only the records that both hold, and each key's latest value, must agree.
std::string difference_of(partition::Partition& source, partition::Partition& copy, bool compacted);

}  // namespace barnabas::simulation
