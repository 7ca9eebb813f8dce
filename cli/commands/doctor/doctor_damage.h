// Advice on damaged records, which brokers report to the active controller. `status` uses it too.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/commands/doctor/doctor_advice.h"
#include "cli/framework/command.h"
#include "proto/admin.pb.h"

namespace barnabas::cli {

// One for each damaged range of a running broker.
std::vector<Advice> advise_damage(const proto::DescribeClusterAnswer& cluster);

// Asks the controllers at `endpoints`. nullopt: they do not respond, or are another cluster's.
std::optional<proto::DescribeClusterAnswer> ask_controllers(ConnectionSettings settings,
                                                            std::vector<std::string> endpoints,
                                                            const std::string& cluster_id,
                                                            std::chrono::milliseconds timeout);

}  // namespace barnabas::cli
