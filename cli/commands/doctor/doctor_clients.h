// Names the clients that are slow, throttled or wasteful, and the groups that keep rebalancing.

#pragma once

#include <cstddef>
#include <vector>

#include "cli/commands/doctor/doctor_advice.h"
#include "client/clients/activity.h"
#include "client/kafka_admin/wire_cluster.h"

namespace barnabas::cli {

inline constexpr size_t kMaxClientAdvice = 10;

// One piece of advice for a group or a broker, however many clients show its problem.
std::vector<Advice> advise_client_list(const client::ClientList& list);
// Empty if the brokers do not list their clients, or deny access.
std::vector<Advice> advise_clients(client::WireCluster& cluster, int64_t now_ms);

}  // namespace barnabas::cli
