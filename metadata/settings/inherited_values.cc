#include "metadata/settings/inherited_values.h"

#include <algorithm>

#include "metadata/default_layers.h"
#include "metadata/settings/runtime_keys.h"

namespace barnabas::metadata {

bool is_inherited(const Image& image, const ConfigKey& key, const std::string& value) {
  if (key.change == KeyChange::kRuntime || find_static_broker_key(key.name) != nullptr) {
    return false;  // the controllers do not know these lines of the brokers' files
  }
  const ConfigResources& all = image.all_configs();
  const std::string name(key.broker_key.empty() ? key.name : key.broker_key);
  const auto has_value = [&](const ConfigMap& defaults) {
    const auto found = defaults.find(name);
    return value == (found == defaults.end() ? key.default_value : found->second);
  };
  if (image.brokers().empty()) return has_value(cluster_defaults(all));
  return std::ranges::all_of(image.brokers(), [&](const auto& broker) {
    const std::string id = std::to_string(broker.first.value());
    return has_value(
        broker_defaults(all, broker.first, configs_of(all, ResourceType::kBrokerFile, id)));
  });
}

}  // namespace barnabas::metadata
