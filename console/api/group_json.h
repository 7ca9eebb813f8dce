// JSON that consumer groups and share groups have in common.

#pragma once

#include <string>
#include <vector>

#include "cli/output/json_text.h"
#include "client/kafka_admin/cluster_port.h"

namespace barnabas::console {

// A member may own thousands of partitions.
inline constexpr size_t kMaxAssignedShown = 100;

// {"count": 3, "partitions": [{"topic": "a", "partition": 0}, ...]}
inline std::string assignment_json(const std::vector<client::TopicPartition>& assigned) {
  std::vector<std::string> shown;
  for (const auto& [topic, partition] : assigned) {
    if (shown.size() == kMaxAssignedShown) break;
    shown.push_back(cli::JsonObject().add("topic", topic).add("partition", partition).text());
  }
  return cli::JsonObject()
      .add("count", assigned.size())
      .add_json("partitions", cli::json_list(shown))
      .text();
}

// Empty if there is no error.
inline std::string error_text(int code) { return code == 0 ? "" : client::code_text(code); }

}  // namespace barnabas::console
