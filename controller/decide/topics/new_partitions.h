// The initial state of partitions, for CreateTopics and CreatePartitions.

#pragma once

#include <google/protobuf/repeated_field.h>

#include <string>
#include <vector>

#include "controller/decide/rules/decided.h"
#include "controller/decide/topics/placement.h"
#include "metadata/image.h"
#include "metadata/settings/config_keys.h"

namespace barnabas::controller {

// Replicas of each partition, in order of preference.
using Assignment = std::vector<std::vector<BrokerId>>;

// Checks one partition of a manual assignment and appends it to `out`. The brokers must be
// registered and distinct, one must be able to lead, and there must be `wanted` (0: any number).
Failure check_manual_assignment(const metadata::Image& image, int32_t partition,
                                const google::protobuf::RepeatedField<int32_t>& brokers,
                                size_t wanted, Assignment& out);

// Lists the brokers that can take new replicas. Fails if there are too few, or none can lead.
Failure brokers_for(const metadata::Image& image, int32_t replication_factor,
                    std::vector<PlacementBroker>& out);

// All live replicas start in the ISR, as there is nothing to copy yet. If they are fewer than min
// ISR, nothing can be committed without the other replicas, so those start in the ELR.
// Partitions are numbered from `first`.
void add_partitions(const metadata::Image& image, const Uuid& topic, size_t first,
                    const Assignment& assignment, const metadata::TopicSettings& settings,
                    proto::Decision& decision);

}  // namespace barnabas::controller
