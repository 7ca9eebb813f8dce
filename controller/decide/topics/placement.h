// Places the replicas of new partitions: striped over the racks, then over each rack's brokers,
// from a random start, so that leaders and followers spread evenly. A broker gets at most one
// replica of a partition, and the first replica (the preferred leader) is on a live broker.

#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/ids.h"
#include "common/random.h"

namespace barnabas::controller {

struct PlacementBroker {
  BrokerId id;
  std::string rack;
  bool live = true;
};

// Returns each partition's replicas in order of preference. Needs at least `replication_factor`
// brokers, one of them live. Fenced brokers are used only if there are too few live brokers or
// racks with one, because two replicas in one rack would stay there permanently.
std::vector<std::vector<BrokerId>> place(std::vector<PlacementBroker> brokers, int32_t partitions,
                                         int32_t replication_factor, Random& random);

// The same for partitions that are added to a topic. Continues the stripes of `existing`, which
// must not be empty, as far as the brokers are still the same.
std::vector<std::vector<BrokerId>> place_more(std::vector<PlacementBroker> brokers,
                                              const std::vector<std::vector<BrokerId>>& existing,
                                              int32_t partitions, Random& random);

}  // namespace barnabas::controller
