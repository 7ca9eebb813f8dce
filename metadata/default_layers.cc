#include "metadata/default_layers.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <algorithm>

namespace barnabas::metadata {
namespace {

enum class Safest { kHighest, kLowest, kFirstInAlphabet };

struct SharedKey {
  const char* name;
  Safest safest;
};

constexpr SharedKey kSharedKeys[] = {
    {"acks.durability", Safest::kFirstInAlphabet},         // durable before replicated
    {"broker.demotion.enable", Safest::kFirstInAlphabet},  // false before true
    {"default.replication.factor", Safest::kHighest},
    {"log.flush.interval.messages", Safest::kLowest},  // 1 implies durable
    {"min.insync.replicas", Safest::kHighest},
    {"num.partitions", Safest::kHighest},
    {"unclean.leader.election.enable", Safest::kFirstInAlphabet},  // false before true
};

bool is_safer(Safest safest, const std::string& value, const std::string& other) {
  int64_t number = 0;
  int64_t other_number = 0;
  if (safest == Safest::kFirstInAlphabet || !absl::SimpleAtoi(value, &number) ||
      !absl::SimpleAtoi(other, &other_number)) {
    return value < other;
  }
  return safest == Safest::kHighest ? number > other_number : number < other_number;
}

// Adds the keys that no higher layer has set.
void add_layer(ConfigMap& values, const ConfigMap& lower) {
  values.insert(lower.begin(), lower.end());
}

}  // namespace

bool is_shared_key(std::string_view key) {
  return std::any_of(std::begin(kSharedKeys), std::end(kSharedKeys),
                     [&](const SharedKey& shared) { return shared.name == key; });
}

const ConfigMap& configs_of(const ConfigResources& configs, ResourceType type,
                            std::string_view name) {
  static const ConfigMap kNoConfigs;
  const auto found = configs.find({type, std::string(name)});
  return found == configs.end() ? kNoConfigs : found->second;
}

std::vector<Uuid> reconfigured_topics(const Image& image, const Delta& delta) {
  std::vector<Uuid> out;
  for (const auto& [type, name] : delta.configs) {
    if (type != ResourceType::kTopic) continue;
    if (const TopicImage* topic = image.topic_by_name(name)) out.push_back(topic->id);
  }
  return out;
}

ConfigMap shared_file_values(const ConfigResources& configs) {
  ConfigMap out;
  for (auto file = configs.lower_bound({ResourceType::kBrokerFile, ""});
       file != configs.end() && file->first.first == ResourceType::kBrokerFile; ++file) {
    if (file->first.second == kControllerFile) continue;
    for (const auto& [key, value] : file->second) {
      for (const SharedKey& shared : kSharedKeys) {
        if (key != shared.name) continue;
        std::string& best = out.try_emplace(key, value).first->second;
        if (is_safer(shared.safest, value, best)) best = value;
      }
    }
  }
  return out;
}

ConfigMap file_defaults(const ConfigResources& configs, const ConfigMap& file) {
  ConfigMap out = shared_file_values(configs);
  for (const auto& [key, value] : file) {
    if (!is_shared_key(key)) out.emplace(key, value);
  }
  add_layer(out, configs_of(configs, ResourceType::kBrokerFile, kControllerFile));
  return out;
}

ConfigMap cluster_defaults(const ConfigResources& configs) {
  ConfigMap out = configs_of(configs, ResourceType::kBroker, "");
  add_layer(out, file_defaults(configs, {}));
  return out;
}

ConfigMap broker_defaults(const ConfigResources& configs, BrokerId broker, const ConfigMap& file) {
  ConfigMap out = configs_of(configs, ResourceType::kBroker, std::to_string(broker.value()));
  add_layer(out, configs_of(configs, ResourceType::kBroker, ""));
  add_layer(out, file_defaults(configs, file));
  return out;
}

std::string unset_command(std::string_view broker, std::string_view key) {
  return absl::StrCat("barnabas config set ", broker.empty() ? "--cluster" : "--node ",
                      std::string(broker), " --unset ", std::string(key));
}

}  // namespace barnabas::metadata
