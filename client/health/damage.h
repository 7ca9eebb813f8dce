// Advice on damaged records, which brokers report to the active controller. `status` uses it too.

#pragma once

#include <vector>

#include "client/health/advice.h"
#include "proto/admin.pb.h"

namespace barnabas::client {

// One for each damaged range of a running broker.
std::vector<Advice> advise_damage(const proto::DescribeClusterAnswer& cluster);

}  // namespace barnabas::client
