// Whether the cluster has the replicas that it should have, now and by its settings. All of it is
// advice, which changes no exit code.

#pragma once

#include <optional>
#include <vector>

#include "cli/commands/doctor/doctor_advice.h"
#include "client/admin_client.h"
#include "proto/admin.pb.h"

namespace barnabas::cli {

// Nodes that are down, and partitions that lack in-sync replicas. `quorum` may be null.
std::vector<Advice> advise_degraded(const proto::DescribeClusterAnswer& cluster,
                                    const proto::DescribeQuorumAnswer* quorum);

// Replication factors, min.insync.replicas, and racks.
std::vector<Advice> advise_readiness(client::AdminClient& client,
                                     const proto::DescribeClusterAnswer& cluster);

// Tiered topics that keep all their records on the brokers' disks.
std::optional<Advice> advise_local_retention(client::AdminClient& client);

}  // namespace barnabas::cli
