// Advice on elections after unclean restarts, for status and doctor.

#pragma once

#include <optional>
#include <vector>

#include "client/health/advice.h"
#include "proto/admin.pb.h"

namespace barnabas::client {

std::optional<Advice> advise_waiting_elections(const proto::DescribeClusterAnswer& cluster);
// One for each broker with records that an elected leader lacked.
std::vector<Advice> advise_kept_tails(const proto::DescribeClusterAnswer& cluster);

}  // namespace barnabas::client
