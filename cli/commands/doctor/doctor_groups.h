// Names the consumer and streams groups that are not ready, or whose rebalance or migration does
// not finish.

#pragma once

#include <chrono>
#include <cstdint>
#include <vector>

#include "cli/commands/doctor/doctor.h"
#include "cli/commands/doctor/doctor_advice.h"
#include "client/connection/connection.h"
#include "client/kafka_admin/cluster_port.h"

namespace barnabas::cli {

// A healthy rebalance takes two or three heartbeat intervals.
inline constexpr std::chrono::milliseconds kSlowRebalanceAge{60'000};
inline constexpr size_t kMaxGroupsChecked = 500;
inline constexpr size_t kMaxGroupsShown = 10;

std::vector<Advice> advise_groups(client::ClusterPort& cluster, int64_t now_ms);

}  // namespace barnabas::cli
