// JSON that consumer groups and share groups have in common.

#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "client/kafka_admin/cluster_port.h"
#include "client/operations/groups.h"
#include "client/text/json.h"

namespace barnabas::console {

using client::Json;

// A member may own thousands of partitions.
inline constexpr size_t kMaxAssignedShown = 100;

// {"count": 3, "partitions": [{"topic": "a", "partition": 0}, ...]}
inline Json assignment_json(const std::vector<client::TopicPartition>& assigned) {
  const auto count = static_cast<ptrdiff_t>(std::min(assigned.size(), kMaxAssignedShown));
  const Json shown = client::partitions_json({assigned.begin(), assigned.begin() + count});
  return {{"count", assigned.size()}, {"partitions", shown}};
}

// Empty if there is no error.
inline std::string error_text(kafka::ErrorCode code) {
  return code == kafka::ErrorCode::kNone ? "" : client::code_text(code);
}

}  // namespace barnabas::console
