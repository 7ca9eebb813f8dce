#include "broker/api/config_views.h"

#include <string>
#include <utility>

#include "common/config/foreign_keys.h"
#include "metadata/default_layers.h"

namespace barnabas::api {
namespace {

using metadata::ConfigKey;
using metadata::ConfigMap;
using metadata::Image;
using metadata::ResourceType;

void add_if_set(const ConfigMap* values, std::string_view name, ConfigSource source,
                ConfigView& view) {
  if (values == nullptr) return;
  const auto found = values->find(std::string(name));
  if (found != values->end()) view.synonyms.push_back({name, found->second, source});
}

void settle(ConfigView& view) {
  if (view.synonyms.empty()) return;
  view.value = view.synonyms[0].value;
  view.source = view.synonyms[0].source;
}

// The layers below a topic's own settings.
class Defaults {
 public:
  Defaults(const Image& image, const Options& options)
      : options_(options),
        own_(image.configs(ResourceType::kBroker, std::to_string(options.self.value()))),
        all_(image.configs(ResourceType::kBroker, "")),
        files_(metadata::file_defaults(image.all_configs(), options.topic_defaults)) {}

  void add(std::string_view name, std::string_view built_in, ConfigView& view) const {
    add_if_set(own_, name, ConfigSource::kBroker, view);
    add_if_set(all_, name, ConfigSource::kBrokerDefault, view);
    add_if_set(&files_, name, ConfigSource::kFile, view);
    // For a shared key, the effective value may come from another broker's file.
    const auto line = options_.topic_defaults.find(std::string(name));
    const auto winner = files_.find(std::string(name));
    if (line != options_.topic_defaults.end() &&
        (winner == files_.end() || winner->second != line->second)) {
      view.synonyms.push_back({name, line->second, ConfigSource::kFile});
    }
    for (const OtherUnit& unit : kOtherUnits) {
      if (unit.into == name) add_if_set(&options_.file, unit.key, ConfigSource::kFile, view);
    }
    view.synonyms.push_back({name, std::string(built_in), ConfigSource::kDefault});
  }

 private:
  const Options& options_;
  const ConfigMap* own_;
  const ConfigMap* all_;
  const ConfigMap files_;
};

// MirrorMaker copies a cluster-wide default to the target topic and skips file values. Apache Kafka
// would reject these two keys.
bool is_hidden_from_mirrors(const ConfigSynonym& synonym) {
  return synonym.source == ConfigSource::kBrokerDefault &&
         (synonym.name == "acks.durability" || synonym.name == "produce.validation");
}

// Rows for log.retention.hours and the like, which only a file can set.
const std::vector<ConfigKey>& other_unit_keys() {
  static const std::vector<ConfigKey> kKeys = [] {
    std::vector<ConfigKey> out;
    for (const OtherUnit& unit : kOtherUnits) {
      out.push_back({.name = unit.key,
                     .type = unit.factor == 1 ? metadata::KeyType::kLong : metadata::KeyType::kInt,
                     .default_value = "",
                     .documentation = metadata::find_broker_key(unit.into)->documentation,
                     .broker_key = "",
                     .change = metadata::KeyChange::kFile});
    }
    return out;
  }();
  return kKeys;
}

ConfigView file_view(const ConfigKey& key, const Image& image, const Options& options) {
  ConfigView view(key);
  view.read_only = key.change == metadata::KeyChange::kFile;
  if (!view.read_only) {
    const std::string self = std::to_string(options.self.value());
    add_if_set(image.configs(ResourceType::kBroker, self), key.name, ConfigSource::kBroker, view);
  }
  add_if_set(&options.file, key.name, ConfigSource::kFile, view);
  const auto chosen = options.chosen.find(std::string(key.name));
  if (chosen != options.chosen.end()) {
    view.synonyms.push_back({key.name, chosen->second, ConfigSource::kDefault});
  } else if (!key.default_value.empty()) {
    view.synonyms.push_back({key.name, std::string(key.default_value), ConfigSource::kDefault});
  }
  settle(view);
  return view;
}

}  // namespace

std::vector<ConfigView> topic_configs(const Image& image, std::string_view topic,
                                      const Options& options) {
  const ConfigMap* own = image.configs(ResourceType::kTopic, topic);
  const Defaults defaults(image, options);
  std::vector<ConfigView> out;
  for (const ConfigKey& key : metadata::topic_keys()) {
    ConfigView& view = out.emplace_back(key);
    view.value = key.default_value;
    add_if_set(own, key.name, ConfigSource::kTopic, view);
    if (!key.broker_key.empty()) defaults.add(key.broker_key, key.default_value, view);
    for (ConfigSynonym& synonym : view.synonyms) {
      if (is_hidden_from_mirrors(synonym)) synonym.source = ConfigSource::kFile;
    }
    settle(view);
  }
  return out;
}

std::vector<ConfigView> group_configs(const Image& image, std::string_view group,
                                      const Options& options) {
  const ConfigMap* own = image.configs(ResourceType::kGroup, group);
  const Defaults defaults(image, options);
  std::vector<ConfigView> out;
  for (const ConfigKey& key : metadata::group_keys()) {
    ConfigView& view = out.emplace_back(key);
    view.value = key.default_value;
    add_if_set(own, key.name, ConfigSource::kGroup, view);
    if (!key.broker_key.empty()) defaults.add(key.broker_key, key.default_value, view);
    settle(view);
  }
  return out;
}

std::vector<ConfigView> broker_configs(const Image& image, const Options& options) {
  const Defaults defaults(image, options);
  std::vector<ConfigView> out;
  for (const ConfigKey& key : metadata::broker_keys()) {
    ConfigView& view = out.emplace_back(key);
    defaults.add(key.name, key.default_value, view);
    settle(view);
  }
  for (const ConfigKey& key : metadata::static_broker_keys()) {
    out.push_back(file_view(key, image, options));
  }
  for (const ConfigKey& key : other_unit_keys()) {
    if (options.file.contains(std::string(key.name))) out.push_back(file_view(key, image, options));
  }
  return out;
}

std::vector<ConfigView> cluster_configs(const Image& image) {
  std::vector<ConfigView> out;
  const ConfigMap* all = image.configs(ResourceType::kBroker, "");
  if (all == nullptr) return out;
  for (const auto& [name, value] : *all) {
    const ConfigKey* key = metadata::find_broker_key(name);
    if (key == nullptr) continue;  // a key from a newer release
    ConfigView& view = out.emplace_back(*key);
    view.synonyms.push_back({key->name, value, ConfigSource::kBrokerDefault});
    settle(view);
  }
  return out;
}

}  // namespace barnabas::api
