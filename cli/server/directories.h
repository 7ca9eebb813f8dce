// Checks and formats the data directories of a node.

#pragma once

#include <absl/status/statusor.h>

#include <map>
#include <string>
#include <vector>

#include "cli/server/layout.h"
#include "controller/server/bootstrap.h"

namespace barnabas::cli::server {

struct NodeDirectory {
  std::string path;
  bool is_controllers = false;
  // Its meta.properties, with the cluster id that it was formatted for. Empty: not formatted.
  std::map<std::string, std::string> identity = {};
  // One of several that is unreadable, or empty beside a formatted one. It must not be formatted:
  // only the broker can tell a new disk from one that is not mounted.
  bool is_left_to_broker = false;

  bool is_formatted() const { return !identity.empty(); }
  std::string cluster_id() const;  // empty: none yet
};

// The controller's directory comes first. Fails for a directory of Apache Kafka, of another node or
// of the other role. Writes nothing.
absl::StatusOr<std::vector<NodeDirectory>> inspect_directories(const NodeLayout& layout);

// Fails if a directory belongs to a cluster other than `cluster_id`. An empty id matches any.
absl::Status check_same_cluster(const std::vector<NodeDirectory>& directories,
                                const std::string& cluster_id);

// For a directory that is not formatted. A broker's directory takes only the cluster id.
absl::Status format_directory(const NodeDirectory& directory, int32_t node,
                              const controller::Bootstrap& bootstrap);

}  // namespace barnabas::cli::server
