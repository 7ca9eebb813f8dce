// The verdict on a cluster, in one word and in sentences.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/admin_client.h"
#include "client/health/advice.h"
#include "client/text/json.h"
#include "proto/admin.pb.h"

namespace barnabas::client {

struct Health {
  int level = 0;  // kStatusHealthy, kStatusDegraded, kStatusDown
  std::vector<std::string> reasons;
  std::vector<std::string> warnings;  // conditions that leave the verdict alone
  const char* word() const { return level == 0 ? "healthy" : level == 1 ? "degraded" : "down"; }
};

// Down: no partition can be written. The loss of the active controller is only degraded, because
// records still flow; it yields no DescribeClusterAnswer, so the caller handles it. Degraded: a
// node or a replica is missing. `quorum` may be null. Only the conditions of `voters` are used.
Health judge(const proto::DescribeClusterAnswer& cluster, const proto::DescribeQuorumAnswer* quorum,
             const std::vector<proto::DescribeQuorumAnswer>& voters = {});

std::optional<Advice> advise_pending_recovery(const proto::DescribeClusterAnswer& cluster);
std::optional<Advice> advise_waiting_imports(const proto::DescribeClusterAnswer& cluster);

// The best view of the quorum that can be had: the leader's own, else anybody's.
Result<proto::DescribeQuorumAnswer> describe_quorum(AdminClient& client);

struct ClusterStatus {
  Health health;
  std::optional<proto::DescribeQuorumAnswer> quorum;    // absent if no controller responds
  std::optional<proto::DescribeClusterAnswer> cluster;  // absent if none is active
  Result<void> result;                                  // why `cluster` is absent
};

// Fails only if the caller is refused, and so has learned nothing about the cluster's health.
Result<ClusterStatus> cluster_status(AdminClient& client);
Json status_json(const ClusterStatus& status);

}  // namespace barnabas::client
