// Advice on partition moves: those that are blocked, and brokers that need a balance.

#pragma once

#include <vector>

#include "cli/commands/doctor/doctor_advice.h"
#include "cli/framework/client_names.h"
#include "proto/admin.pb.h"

namespace barnabas::cli {

// Asks the controller for details only if `cluster` shows moves or a decommission.
std::vector<Advice> advise_moves(AdminClient& client, const proto::DescribeClusterAnswer& cluster);

}  // namespace barnabas::cli
