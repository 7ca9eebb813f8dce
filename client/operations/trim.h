// Deletes a topic's oldest records.

#pragma once

#include <optional>
#include <vector>

#include "client/operations/places.h"
#include "client/text/json.h"

namespace barnabas::client {

struct TrimmedPartition {
  int32_t partition = 0;
  Place place;  // `offset` is the new start, and `start` the old one
  Result<void> result;
};

Result<std::vector<TrimmedPartition>> trim_topic(ClusterPort& brokers, const TopicChoice& choice,
                                                 const Position& position, bool dry_run);
// Leaves out the partitions that failed.
Json trimmed_json(const std::string& topic, const std::vector<TrimmedPartition>& trimmed,
                  bool dry_run);

}  // namespace barnabas::client
