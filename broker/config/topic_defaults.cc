#include "broker/config/topic_defaults.h"

#include <absl/strings/str_cat.h>

#include "metadata/default_layers.h"
#include "metadata/settings/published_keys.h"

namespace barnabas::broker {
namespace {

// Replication factors are published even at their defaults: controllers must not assume a default
// for a broker that has not published yet.
void add_published_keys(const BrokerConfig& config, metadata::ConfigMap& values) {
  const auto add = [&](const metadata::ReplicationKey& of, int32_t factor) {
    values[of.key] = std::to_string(factor);
  };
  add(metadata::kOffsetsReplication, config.offsets_replication);
  add(metadata::kTransactionsReplication, config.transactions.log_replication);
  add(metadata::kSharesReplication, config.shares.log_replication);
  if (config.registry.listener) add(metadata::kSchemasReplication, config.registry.replication);
  if (!config.delete_topics) values[metadata::kDeleteTopicEnable] = "false";
}

}  // namespace

std::optional<proto::AdminRequest> publish_topic_defaults(const metadata::Image& image,
                                                          const BrokerConfig& config) {
  constexpr auto kType = metadata::ResourceType::kBrokerFile;
  const std::string name = std::to_string(config.node.value());
  metadata::ConfigMap values = config.topic_defaults;
  add_published_keys(config, values);
  if (values == metadata::configs_of(image.all_configs(), kType, name)) return std::nullopt;

  proto::AdminRequest request;  // without a principal, so it counts as the node's own
  request.mutable_alter_configs()->set_replace(true);
  proto::ConfigResource& resource = *request.mutable_alter_configs()->add_resources();
  resource.set_type(static_cast<int32_t>(kType));
  resource.set_name(name);
  for (const auto& [key, value] : values) {
    proto::ConfigChange& change = *resource.add_changes();
    change.set_key(key);
    change.set_value(value);
  }
  return request;
}

std::vector<std::string> shadowed_lines(const metadata::Image& image, const BrokerConfig& config) {
  const metadata::ConfigResources& configs = image.all_configs();
  const metadata::ConfigMap shared = metadata::shared_file_values(configs);
  std::vector<std::string> out;
  for (const auto& [key, value] : config.topic_defaults) {
    const auto place = config.topic_default_lines.find(key);
    const std::string line =
        place != config.topic_default_lines.end() ? place->second : absl::StrCat(key, "=", value);
    for (const std::string& name : {std::to_string(config.node.value()), std::string()}) {
      const auto& dynamic = metadata::configs_of(configs, metadata::ResourceType::kBroker, name);
      if (!dynamic.contains(key)) continue;
      out.push_back(absl::StrCat(
          line, " is shadowed by ",
          name.empty() ? "the cluster-wide default " : "this broker's dynamic setting ", key, "=",
          dynamic.at(key), ". To clear that, run: ", metadata::unset_command(name, key)));
    }
    if (!shared.contains(key) || shared.at(key) == value) continue;
    std::string others;
    for (const auto& [id, broker] : image.brokers()) {
      const auto& file = metadata::configs_of(configs, metadata::ResourceType::kBrokerFile,
                                              std::to_string(id.value()));
      if (id == config.node || !file.contains(key) || file.at(key) != shared.at(key)) continue;
      absl::StrAppend(&others, others.empty() ? "" : ", ", id.value());
    }
    if (others.empty()) continue;
    out.push_back(absl::StrCat(line, " is shadowed by ", key, "=", shared.at(key),
                               " in the file of broker ", others,
                               ": all brokers use the safest value of this key. Give it the same "
                               "value in every broker's file"));
  }
  return out;
}

}  // namespace barnabas::broker
