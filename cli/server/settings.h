// Collects a node's settings. From lowest to highest precedence: defaults, the file, the
// environment, --override.

#pragma once

#include <string>
#include <utility>
#include <vector>

#include "common/config/properties.h"

namespace barnabas::cli::server {

// Settings that only `barnabas start` reads.
inline constexpr char kClusterIdKey[] = "cluster.id";
inline constexpr char kInitialControllersKey[] = "initial.controllers";
inline constexpr char kControllerMetricsKey[] = "controller.metrics.address";
inline constexpr char kWaitAfterDecommissionKey[] = "wait.after.decommission";

using Pairs = std::vector<std::pair<std::string, std::string>>;

struct Sources {
  std::string file = {};  // empty: the node runs as a container image does
  Pairs overrides = {};
  std::vector<std::string> environment = {};  // NAME=VALUE
  std::string root = {};                      // for tests: precedes the images' fixed paths
};

// How a controller with a new directory and no configured voters gets its quorum. See quorum.h.
enum class QuorumStart { kByBootstrapServers, kStandalone, kJoin };

struct NodeSettings {
  Properties properties;
  Pairs users = {};  // names and passwords, created with a new cluster
  std::vector<ConfigFinding> findings = {};
  QuorumStart quorum_start = QuorumStart::kByBootstrapServers;
  std::string kerberos_config = {};  // a krb5.conf that KAFKA_OPTS names

  bool has(const std::string& key) const { return properties.find(key) != nullptr; }
  std::string text(const std::string& key) const;
  // Sets `key` unless it is set. Messages name `origin` as its place.
  void set_default(const std::string& key, const std::string& value,
                   const std::string& origin = "default");
};

NodeSettings read_node_settings(const Sources& sources);

// Sets a value. Messages still quote the line that the user wrote.
void rewrite(Properties& properties, const std::string& key, const std::string& value);

// Whether the protocol of a listener contains `word`: SSL or SASL. A map may name protocols that no
// listener uses.
bool any_listener_uses(const Properties& properties, const char* word);

bool is_kerberos_key(const std::string& key);

}  // namespace barnabas::cli::server
