// The settings of a topic, a broker or all brokers, with their defaults and the source of each
// value.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/admin_client.h"
#include "client/kafka_admin/cluster_port.h"
#include "metadata/settings/config_keys.h"

namespace barnabas::client {

// Whose settings: a topic's, a group's, one node's, or those that hold for all nodes.
struct ConfigTarget {
  enum class Kind { kTopic, kNode, kCluster, kGroup };
  Kind kind = Kind::kCluster;
  std::string name;
};

// Kafka's config resource types.
inline constexpr int32_t kTopic = 2;
inline constexpr int32_t kBroker = 4;
inline constexpr int32_t kGroup = 32;

struct Setting {
  std::string key;
  std::string value;                 // "(hidden)" for a secret
  std::string source;                // topic, group, node, cluster, file or default
  const ConfigKey* about = nullptr;  // nullptr: a key of a newer version
  // The cluster's defaults could not be read, and one of them may apply in place of `value`.
  bool assumed = false;
  bool at_default() const { return source == "default"; }
};

// "topic board", "node 2", "the cluster"
std::string name_of(const ConfigTarget& target);
// A broker is asked itself, because only it knows its file; where it does not answer, what the
// controllers know is shown, and `note` says so.
Result<std::vector<Setting>> settings_of(AdminClient& client, ClusterPort* brokers,
                                         const ConfigTarget& target, std::string& note);
// DescribeTopics silently leaves out the configs that the caller may not read. Fails with the
// refusal for the first such topic, or with the failure of the request.
Result<void> check_configs_visible(AdminClient& client,
                                   const std::vector<const proto::TopicView*>& topics);
// Converts a broker's response to DescribeConfigs.
std::vector<Setting> settings_from_broker(const ConfigTarget& target,
                                          const std::vector<ConfigValue>& values);
// The values that `target` would have without its own settings.
Result<std::vector<Setting>> settings_below(AdminClient& client, const ConfigTarget& target);
// Only those of `keys`, in their order; all of them where none is named. A key that does not exist
// is a problem that names the nearest one.
Result<std::vector<Setting>> chosen(const std::vector<Setting>& all,
                                    const std::vector<std::string>& keys, const std::string& tried);

// Of a topic, of all brokers, or of a broker's or controller's file; nullptr: no such key.
const ConfigKey* find_key(const std::string& name);
std::vector<std::string> all_keys();
// A value that is set for running brokers. A password is hidden.
Setting dynamic_setting(const std::string& key, const std::string& value, const char* source);

// A warning if the key is only stored, and `value` is not its default.
std::optional<std::string> effect_warning(const std::string& key, const std::string& value);

}  // namespace barnabas::client
