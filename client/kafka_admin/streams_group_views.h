// Describes streams groups (KIP-1071), which DescribeGroups does not find.

#pragma once

#include <absl/status/statusor.h>

#include <optional>
#include <string_view>
#include <vector>

#include "client/kafka_admin/broker_pool.h"

namespace barnabas::client {

// Leaves out the groups that are not found or of another type, and all if the broker is too old.
absl::StatusOr<std::vector<GroupView>> describe_streams_groups(Connection& coordinator,
                                                               const Node& node,
                                                               std::vector<std::string_view> groups,
                                                               Deadline deadline);

// Sets `assigned` and `target` of the members of streams groups. This takes a Metadata request,
// because the input topics of one subtopology may differ in their partition counts.
Result<void> add_task_partitions(BrokerPool& pool, std::vector<GroupView>& groups);

}  // namespace barnabas::client
