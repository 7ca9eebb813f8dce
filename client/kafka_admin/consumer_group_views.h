// Describes groups of the consumer protocol (KIP-848), which DescribeGroups does not find.

#pragma once

#include <absl/status/statusor.h>

#include <string_view>
#include <vector>

#include "client/connection/connection.h"
#include "client/kafka_admin/cluster_port.h"

namespace barnabas::client {

// Leaves out the groups that are not found or of another type, and all if the broker is too old.
absl::StatusOr<std::vector<GroupView>> describe_consumer_groups(
    Connection& coordinator, const Node& node, std::vector<std::string_view> groups,
    Deadline deadline);

}  // namespace barnabas::client
