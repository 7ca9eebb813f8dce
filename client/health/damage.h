// Advice on damaged records, which brokers report to the active controller. `status` uses it too.

#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "client/connection/connection_settings.h"
#include "client/health/advice.h"
#include "proto/admin.pb.h"

namespace barnabas::client {

// One for each damaged range of a running broker.
std::vector<Advice> advise_damage(const proto::DescribeClusterAnswer& cluster);

// Asks the controllers at `endpoints`. nullopt: they do not respond, or are another cluster's.
std::optional<proto::DescribeClusterAnswer> ask_controllers(ConnectionSettings settings,
                                                            std::vector<std::string> endpoints,
                                                            const std::string& cluster_id,
                                                            std::chrono::milliseconds timeout);

}  // namespace barnabas::client
