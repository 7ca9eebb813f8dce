// Chooses the replicas to add or remove when a topic's replication factor changes.

#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "proto/admin.pb.h"

namespace barnabas::client {

// The new assignment of each partition; nullopt if too few brokers are running. New replicas go to
// unused racks first. Replicas outside the ISR are removed first.
std::optional<std::vector<std::vector<int32_t>>> with_replication_factor(
    const std::vector<proto::PartitionView>& partitions,
    const proto::DescribeClusterAnswer& cluster, size_t factor);

}  // namespace barnabas::client
