// Resolves the defaults of topic settings, by their broker-level keys, in Kafka's order:
//
//   set for this broker > cluster-wide default > broker's file > controller's file > built in
//
// Nodes publish their files as kBrokerFile resources. A broker uses its own file directly, except
// for shared keys: controllers decide by those too, so every node derives them from the image alone
// (S11, S19).

#pragma once

#include <map>
#include <ranges>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "metadata/image.h"

namespace barnabas::metadata {

// Names of kBrokerFile resources, besides broker ids.
inline constexpr char kControllerFile[] = "controller";  // of the active controller
// Exists if the cluster was created with published files, and not upgraded to them.
inline constexpr char kCreatedWithFiles[] = "created";

// Whether all nodes use one value of this key. If brokers' files differ, the safest value wins.
bool is_shared_key(std::string_view key);

// The settings of one resource; empty if it has none.
const ConfigMap& configs_of(const ConfigResources& configs, ResourceType type,
                            std::string_view name);

// The resources of one type, in the order of their names. Its size() takes constant time.
inline auto resources_of(const ConfigResources& configs, ResourceType type) {
  const auto next = static_cast<ResourceType>(static_cast<int>(type) + 1);
  return std::ranges::subrange(configs.lower_bound({type, ""}), configs.lower_bound({next, ""}));
}
// Whether a resource of this type may have changed.
inline bool affects(const Delta& delta, ResourceType type) {
  const auto first = delta.configs.lower_bound({type, ""});
  return delta.whole || (first != delta.configs.end() && first->first == type);
}
// Whether the defaults of topic settings may have changed.
inline bool affects_defaults(const Delta& delta) {
  return affects(delta, ResourceType::kBroker) || affects(delta, ResourceType::kBrokerFile);
}
// The existing topics whose own settings `delta` has changed.
std::vector<Uuid> reconfigured_topics(const Image& image, const Delta& delta);

// The shared keys that brokers' files set.
ConfigMap shared_file_values(const ConfigResources& configs);
// The defaults that controllers use for decisions. Only shared keys are sure to match the brokers'.
ConfigMap cluster_defaults(const ConfigResources& configs);
// The file layers alone, for the broker whose file has the topic defaults `file`.
ConfigMap file_defaults(const ConfigResources& configs, const ConfigMap& file);
// All layers, for that broker.
ConfigMap broker_defaults(const ConfigResources& configs, BrokerId broker, const ConfigMap& file);

// The command that removes a value which was set at runtime. An empty `broker` is the cluster.
std::string unset_command(std::string_view broker, std::string_view key);

}  // namespace barnabas::metadata
