#include "broker/api/config_views.h"

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>

#include <algorithm>
#include <charconv>
#include <map>
#include <string>
#include <utility>

#include "common/config/foreign_keys.h"
#include "metadata/default_layers.h"
#include "metadata/rules/throttle_rates.h"
#include "metadata/settings/runtime_keys.h"
#include "metadata/settings/schema_settings.h"

namespace barnabas::api {
namespace {

using metadata::ConfigMap;
using metadata::Image;
using metadata::ResourceType;

void add_if_set(const ConfigMap* values, std::string_view name, ConfigSource source,
                ConfigView& view) {
  if (values == nullptr) return;
  const auto found = values->find(std::string(name));
  if (found != values->end()) view.synonyms.push_back({name, found->second, source});
}

// Kafka parses a value and prints it again: "+05" is "5", and a ratio of "1" is "1.0".
std::string printed_value(const ConfigView& view, const std::string& text) {
  using enum broker::KafkaType;
  if (view.type == kBoolean) return absl::AsciiStrToLower(text);
  if (view.type == kList && view.key != nullptr) return metadata::normalized_value(*view.key, text);
  int64_t number = 0;
  const bool is_integer = view.type == kShort || view.type == kInt || view.type == kLong;
  if (is_integer && absl::SimpleAtoi(text, &number)) return std::to_string(number);
  double ratio = 0;
  if (view.type != kDouble || !view.name.ends_with(".ratio") || !absl::SimpleAtod(text, &ratio)) {
    return text;
  }
  char digits[32];  // the longest double has 24 characters
  const std::string shortest(digits, std::to_chars(digits, std::end(digits), ratio).ptr);
  return shortest.size() == 1 ? shortest + ".0" : shortest;
}

void use_first_synonym(ConfigView& view) {
  if (view.synonyms.empty()) return;
  ConfigSynonym& first = view.synonyms[0];
  view.source = first.source;
  view.value =
      view.source == ConfigSource::kDefault ? first.value : printed_value(view, first.value);
  if (view.source == ConfigSource::kTopic || view.source == ConfigSource::kGroup) {
    first.value = *view.value;
  }
}

void add_kafka_default(std::string_view name, ConfigView& view) {
  const broker::KafkaKey* const key = broker::find_kafka_key(name);
  if (key == nullptr || !key->default_value.has_value()) return;
  view.synonyms.push_back({name, std::string(*key->default_value), ConfigSource::kDefault});
}

// The layers below a topic's own settings.
class Defaults {
 public:
  Defaults(const Image& image, const Options& options)
      : options_(options),
        own_(image.configs(ResourceType::kBroker, std::to_string(options.self.value()))),
        all_(image.configs(ResourceType::kBroker, "")),
        files_(metadata::file_defaults(image.all_configs(), options.topic_defaults)) {}

  // As in Kafka, the synonyms of `name` start at its own first value. So log.retention.ms has none
  // if only log.retention.hours is set.
  void add(std::string_view name, std::string_view built_in, ConfigView& view) const {
    const size_t first = view.synonyms.size();
    add_values(name, view);
    if (std::ranges::count(kOtherUnits, name, &OtherUnit::into) == 0) {
      if (metadata::is_throttle_rate(name)) return;
      return view.synonyms.push_back({name, std::string(built_in), ConfigSource::kDefault});
    }
    // Behind a dynamic value the converted one stays: `barnabas doctor` finds shadowed lines by it.
    if (view.synonyms.size() == first + 1 && is_converted(name)) view.synonyms.pop_back();
    if (view.synonyms.size() > first) add_other_units(name, view);
  }

  void add_other_units(std::string_view name, ConfigView& view) const {
    for (const OtherUnit& unit : kOtherUnits) {
      if (unit.into == name) add_if_set(&options_.file, unit.key, ConfigSource::kFile, view);
    }
    for (const OtherUnit& unit : kOtherUnits) {
      if (unit.into == name) add_kafka_default(unit.key, view);
    }
  }

  // Whether this broker's file sets `name` only in another unit.
  bool is_converted(std::string_view name) const {
    const auto is_set = [&](const OtherUnit& unit) {
      return unit.into == name && options_.file.contains(std::string(unit.key));
    };
    return std::ranges::any_of(kOtherUnits, is_set) && !options_.file.contains(std::string(name)) &&
           options_.topic_defaults.contains(std::string(name));
  }

 private:
  void add_values(std::string_view name, ConfigView& view) const {
    add_if_set(own_, name, ConfigSource::kBroker, view);
    add_if_set(all_, name, ConfigSource::kBrokerDefault, view);
    add_if_set(&files_, name, ConfigSource::kFile, view);
    // The topic defaults lack the keys without effect.
    if (!files_.contains(std::string(name)) && !view.key->has_effect) {
      add_if_set(&options_.file, name, ConfigSource::kFile, view);
    }
    // For a shared key, the effective value may come from another broker's file.
    const auto line = options_.topic_defaults.find(std::string(name));
    const auto winner = files_.find(std::string(name));
    if (line != options_.topic_defaults.end() &&
        (winner == files_.end() || winner->second != line->second)) {
      view.synonyms.push_back({name, line->second, ConfigSource::kFile});
    }
  }

  const Options& options_;
  const ConfigMap* own_;
  const ConfigMap* all_;
  const ConfigMap files_;
};

// MirrorMaker copies a cluster-wide default to the target topic and skips file values. Apache Kafka
// would reject these keys.
bool is_hidden_from_mirrors(const ConfigSynonym& synonym) {
  if (synonym.name == metadata::kSchemasOwnerKey) return true;
  return synonym.source == ConfigSource::kBrokerDefault &&
         (synonym.name == "acks.durability" || synonym.name == "produce.validation");
}

ConfigView other_unit_view(const OtherUnit& unit, const Defaults& defaults) {
  ConfigView view(unit.key, broker::find_kafka_key(unit.key)->type);
  view.key = metadata::find_broker_key(unit.into);
  defaults.add_other_units(unit.into, view);
  view.synonyms.erase(view.synonyms.begin(),
                      std::ranges::find(view.synonyms, unit.key, &ConfigSynonym::name));
  use_first_synonym(view);
  return view;
}

// Kafka's file always has these keys, and ours may imply them.
std::optional<std::string> implied_line(std::string_view name, const Options& options) {
  if (name == "process.roles") return "broker";
  if (name == "node.id" || name == "broker.id") return std::to_string(options.self.value());
  return std::nullopt;
}

void add_file_key_default(const ConfigKey& key, const Options& options, ConfigView& view) {
  const auto chosen = options.chosen.find(std::string(key.name));
  if (chosen != options.chosen.end() && view.synonyms.empty()) {
    view.synonyms.push_back({key.name, chosen->second, ConfigSource::kDefault});
  } else if (key.default_value.empty()) {
    add_kafka_default(key.name, view);
  } else if (key.name != "node.id" && key.name != "advertised.listeners") {  // none in Kafka
    view.synonyms.push_back({key.name, std::string(key.default_value), ConfigSource::kDefault});
  }
}

ConfigView file_view(const ConfigKey& key, const Image& image, const Options& options) {
  ConfigView view(key);
  view.read_only = key.change == KeyChange::kFile;
  if (key.change == KeyChange::kBroker) {
    const std::string self = std::to_string(options.self.value());
    add_if_set(image.configs(ResourceType::kBroker, self), key.name, ConfigSource::kBroker, view);
  }
  add_if_set(&options.file, key.name, ConfigSource::kFile, view);
  if (auto line = implied_line(key.name, options); line.has_value() && view.synonyms.empty()) {
    view.synonyms.push_back({key.name, *std::move(line), ConfigSource::kFile});
  }
  add_file_key_default(key, options, view);
  use_first_synonym(view);
  return view;
}

// Adds Kafka's other keys, and the file's lines that have a listener's prefix or an unknown key.
void add_foreign_views(const Options& options, std::vector<ConfigView>& views) {
  std::map<std::string_view, size_t> index;
  for (size_t i = 0; i < views.size(); ++i) index[views[i].name] = i;
  for (const broker::KafkaKey& key : broker::kafka_keys()) {
    if (const auto [known, is_new] = index.emplace(key.name, views.size()); !is_new) {
      views[known->second].type = key.type;
      continue;
    }
    ConfigView& view = views.emplace_back(key.name, key.type);
    add_if_set(&options.file, key.name, ConfigSource::kFile, view);
    add_kafka_default(key.name, view);
    use_first_synonym(view);
  }
  for (const auto& [name, value] : options.file) {
    if (index.contains(name)) continue;
    const auto base = index.find(broker::unprefixed_key(name));
    ConfigView view =
        base == index.end() ? ConfigView(name, broker::KafkaType::kUnknown) : views[base->second];
    view.name = name;
    view.value = value;
    view.source = ConfigSource::kFile;
    view.read_only = true;
    view.synonyms.insert(view.synonyms.begin(), {name, value, ConfigSource::kFile});
    views.push_back(std::move(view));
  }
}

// Puts the values of metadata/settings/runtime_keys.h in front of the file's.
void add_runtime_values(const Image& image, const Options& options,
                        std::vector<ConfigView>& views) {
  const std::pair<std::string, ConfigSource> layers[] = {
      {"", ConfigSource::kBrokerDefault},
      {std::to_string(options.self.value()), ConfigSource::kBroker}};
  for (const auto& [resource, source] : layers) {
    for (const auto& [name, value] :
         metadata::configs_of(image.all_configs(), ResourceType::kBroker, resource)) {
      const ConfigKey* const key = metadata::find_runtime_key(name);
      if (key == nullptr) continue;
      auto view = std::ranges::find(views, name, &ConfigView::name);
      if (view == views.end()) view = views.emplace(views.end(), *key);
      view->name = name;
      view->synonyms.insert(view->synonyms.begin(), {name, value, source});
      use_first_synonym(*view);
    }
  }
  for (ConfigView& view : views) {
    const ConfigKey* const key = metadata::find_runtime_key(view.name);
    if (key != nullptr && key->has_effect) view.read_only = false;
  }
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
    if (defaults.is_converted(key.broker_key)) {
      view.value = options.topic_defaults.at(std::string(key.broker_key));
    }
    add_if_set(own, key.name, ConfigSource::kTopic, view);
    if (!key.broker_key.empty()) defaults.add(key.broker_key, key.default_value, view);
    for (ConfigSynonym& synonym : view.synonyms) {
      if (is_hidden_from_mirrors(synonym)) synonym.source = ConfigSource::kFile;
    }
    use_first_synonym(view);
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
    add_if_set(own, key.name, ConfigSource::kGroup, view);
    defaults.add(key.broker_key.empty() ? key.name : key.broker_key, key.default_value, view);
    use_first_synonym(view);
  }
  return out;
}

std::vector<ConfigView> broker_configs(const Image& image, const Options& options) {
  const Defaults defaults(image, options);
  std::vector<ConfigView> out;
  for (const ConfigKey& key : metadata::broker_keys()) {
    ConfigView& view = out.emplace_back(key);
    defaults.add(key.name, key.default_value, view);
    use_first_synonym(view);
    if (metadata::is_throttle_rate(key.name) && !view.value.has_value()) out.pop_back();
  }
  for (const auto& keys : {metadata::static_broker_keys(), metadata::controller_keys()}) {
    for (const ConfigKey& key : keys) out.push_back(file_view(key, image, options));
  }
  for (const OtherUnit& unit : kOtherUnits) out.push_back(other_unit_view(unit, defaults));
  add_foreign_views(options, out);
  add_runtime_values(image, options, out);
  return out;
}

std::vector<ConfigView> client_metrics_configs(const Image& image, std::string_view name) {
  std::vector<ConfigView> out;
  for (const ConfigKey& key : metadata::client_metrics_keys()) {
    ConfigView& view = out.emplace_back(key);
    view.value = key.default_value;
    add_if_set(image.configs(ResourceType::kClientMetrics, name), key.name,
               ConfigSource::kClientMetrics, view);
    use_first_synonym(view);
  }
  return out;
}

std::vector<ConfigView> logger_configs(const LogLevels& levels) {
  static constexpr ConfigKey kLogger = {"", KeyType::kString, "INFO",
                                        "The level of this logger, until the broker restarts.", ""};
  std::vector<ConfigView> out;
  for (const auto& [name, level] : levels.list()) {
    ConfigView& view = out.emplace_back(kLogger);
    view.name = name;
    view.value = level;
    view.source = ConfigSource::kLogger;
  }
  return out;
}

std::vector<ConfigView> cluster_configs(const Image& image) {
  std::vector<ConfigView> out;
  const ConfigMap* all = image.configs(ResourceType::kBroker, "");
  if (all == nullptr) return out;
  for (const auto& [name, value] : *all) {
    const ConfigKey* key = metadata::find_broker_key(name);
    if (key == nullptr) key = metadata::find_runtime_key(name);
    if (key == nullptr) continue;  // a key from a newer release
    ConfigView& view = out.emplace_back(*key);
    view.name = name;
    view.synonyms.push_back({name, value, ConfigSource::kBrokerDefault});
    view.value = value;
    view.source = ConfigSource::kBrokerDefault;
  }
  return out;
}

}  // namespace barnabas::api
