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

// Down: nobody can write anywhere (no active controller that answers is degraded only, because
// records still flow: that case has no DescribeClusterAnswer and is the caller's). Degraded:
// something that should be there is not. `quorum` may be null. `voters` are asked for their
// conditions only.
Health judge(const proto::DescribeClusterAnswer& cluster, const proto::DescribeQuorumAnswer* quorum,
             const std::vector<proto::DescribeQuorumAnswer>& voters = {});

std::optional<Advice> advise_pending_recovery(const proto::DescribeClusterAnswer& cluster);

// The best view of the quorum that can be had: the leader's own, else anybody's.
Result<proto::DescribeQuorumAnswer> describe_quorum(AdminClient& client);

struct ClusterStatus {
  Health health;
  std::optional<proto::DescribeQuorumAnswer> quorum;    // absent if no controller responds
  std::optional<proto::DescribeClusterAnswer> cluster;  // absent if none is active
  std::optional<Problem> problem;                       // why `cluster` is absent
};

// Fails only if the caller is refused, and so has learned nothing about the cluster's health.
Result<ClusterStatus> cluster_status(AdminClient& client);
Json status_json(const ClusterStatus& status);

}  // namespace barnabas::client
