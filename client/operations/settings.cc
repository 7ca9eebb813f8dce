#include "client/operations/settings.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>

#include "client/operations/node_values.h"
#include "client/text/words.h"
#include "metadata/settings/runtime_keys.h"

namespace barnabas::client {
namespace {

constexpr auto kFiles = static_cast<int32_t>(metadata::ResourceType::kBrokerFile);

constexpr char kHiddenValue[] = "(hidden)";

using Values = std::map<std::string, std::string>;

// The dynamic configs of each resource, in order.
Result<std::vector<Values>> ask_configs(
    AdminClient& client, const std::vector<std::pair<int32_t, std::string>>& resources,
    const std::string& tried, std::string& note) {
  proto::AdminRequest request;
  for (const auto& [type, name] : resources) {
    proto::ConfigResource& resource = *request.mutable_describe_configs()->add_resources();
    resource.set_type(type);
    resource.set_name(name);
  }
  TRY_ASSIGN(const auto answer, client.call(std::move(request), tried));
  std::vector<Values> out;
  for (const proto::DescribedResource& resource : answer.describe_configs().resources()) {
    // The resources after the first one only supply its defaults.
    if (!out.empty() && exit_of(error_of(resource)) == ExitCode::kUnauthorised) {
      note = "the cluster's own defaults are not shown: that needs DescribeConfigs on the cluster";
    } else if (error_of(resource) != ErrorCode::kNone) {
      return problem_of(error_of(resource), resource.error().message(), tried, resource.name());
    }
    Values& values = out.emplace_back();
    for (const proto::ConfigEntry& entry : resource.entries()) {
      values[entry.key()] = entry.value();
    }
  }
  out.resize(resources.size());
  return out;
}

Setting setting_of(const ConfigKey& key, std::string value, const char* source) {
  return {std::string(key.name), std::move(value), source, &key};
}

// The first value that is set: the resource's own, or that of `broker_key` in the cluster's
// defaults or in the files.
Setting resolve(const ConfigKey& key, const std::string& broker_key, const char* own_source,
                const Values& own, const Values& cluster, const Values& files) {
  const std::string name(key.name);
  if (own.contains(name)) return setting_of(key, own.at(name), own_source);
  if (cluster.contains(broker_key)) return setting_of(key, cluster.at(broker_key), "cluster");
  if (files.contains(broker_key)) return setting_of(key, files.at(broker_key), "file");
  return setting_of(key, std::string(key.default_value), "default");
}

std::vector<Setting> of_topic_or_group(const ConfigTarget& target, const Values& own,
                                       const Values& cluster, const Values& files,
                                       bool is_complete) {
  const bool is_group = target.kind == ConfigTarget::Kind::kGroup;
  std::vector<Setting> out;
  for (const ConfigKey& key : is_group ? metadata::group_keys() : metadata::topic_keys()) {
    out.push_back(resolve(key, std::string(key.broker_key), is_group ? "group" : "topic", own,
                          cluster, files));
    out.back().assumed = !is_complete && out.back().at_default() && !key.broker_key.empty();
  }
  return out;
}

std::vector<Setting> of_brokers(const Values& own, const Values& cluster, const Values& files) {
  std::vector<Setting> out;
  for (const ConfigKey& key : metadata::broker_keys()) {
    out.push_back(resolve(key, std::string(key.name), "node", own, cluster, files));
  }
  // The controllers do not know the file's values, only those that override them.
  for (const ConfigKey& key : metadata::static_broker_keys()) {
    const auto set = own.find(std::string(key.name));
    if (set != own.end() && key.change == KeyChange::kBroker) {
      out.push_back(setting_of(key, set->second, "node"));
    }
  }
  Values both = own;
  both.insert(cluster.begin(), cluster.end());
  for (const auto& [name, value] : both) {
    if (metadata::find_runtime_key(name) == nullptr) continue;
    out.push_back(dynamic_setting(name, value, own.contains(name) ? "node" : "cluster"));
  }
  return out;
}

// As DescribeConfigs numbers them.
const char* source_name(int8_t source) {
  constexpr int8_t kGroupSource = 8;
  if (source == kGroupSource) return "group";
  constexpr const char* kNames[] = {"topic", "node", "cluster", "file"};
  return source >= 1 && source <= std::ssize(kNames) ? kNames[source - 1] : "default";
}

}  // namespace

std::string name_of(const ConfigTarget& target) {
  switch (target.kind) {
    case ConfigTarget::Kind::kTopic:
      return absl::StrCat("topic ", target.name);
    case ConfigTarget::Kind::kGroup:
      return absl::StrCat("group ", target.name);
    case ConfigTarget::Kind::kNode:
      return absl::StrCat("node ", target.name);
    default:
      return "the cluster";
  }
}

const ConfigKey* find_key(const std::string& name) {
  if (const ConfigKey* key = metadata::find_topic_key(name)) return key;
  if (const ConfigKey* key = metadata::find_group_key(name)) return key;
  if (const ConfigKey* key = metadata::find_broker_key(name)) return key;
  if (const ConfigKey* key = metadata::find_static_broker_key(name)) return key;
  if (const ConfigKey* key = metadata::find_controller_key(name)) return key;
  return metadata::find_runtime_key(name);
}

Setting dynamic_setting(const std::string& key, const std::string& value, const char* source) {
  const ConfigKey* const about = metadata::find_runtime_key(key);
  const bool hides = about != nullptr && about->type == KeyType::kPassword;
  return {key, hides ? kHiddenValue : value, source, about};
}

std::optional<std::string> effect_warning(const std::string& key, const std::string& value) {
  // Some keys work in a file, but not at runtime.
  const ConfigKey* about = metadata::find_runtime_key(key);
  if (about == nullptr) about = find_key(key);
  if (about == nullptr || about->has_effect || about->default_value == value) return std::nullopt;
  return absl::StrCat("warning: ", key, " is stored but has no effect. ",
                      std::string(about->documentation));
}

std::vector<std::string> all_keys() {
  std::vector<std::string> out;
  for (const auto& keys : {metadata::topic_keys(), metadata::group_keys(), metadata::broker_keys(),
                           metadata::static_broker_keys(), metadata::controller_keys()}) {
    for (const ConfigKey& key : keys) out.push_back(std::string(key.name));
  }
  std::sort(out.begin(), out.end());
  out.erase(std::unique(out.begin(), out.end()), out.end());
  return out;
}

std::vector<Setting> settings_from_broker(const ConfigTarget& target,
                                          const std::vector<ConfigValue>& values) {
  std::vector<Setting> out;
  const bool is_node = target.kind == ConfigTarget::Kind::kNode;
  for (const ConfigValue& value : is_node ? effective_node_values(values) : values) {
    const ConfigKey* about =
        target.kind == ConfigTarget::Kind::kTopic   ? metadata::find_topic_key(value.key)
        : target.kind == ConfigTarget::Kind::kGroup ? metadata::find_group_key(value.key)
                                                    : metadata::find_broker_key(value.key);
    if (about == nullptr) about = metadata::find_static_broker_key(value.key);
    const std::string source = source_name(value.source);
    const ConfigKey* const runtime = is_node ? metadata::find_runtime_key(value.key) : nullptr;
    if (runtime != nullptr && (runtime->has_effect || source == "node" || source == "cluster")) {
      about = runtime;
    }
    out.push_back(
        {value.key, value.sensitive ? kHiddenValue : value.value.value_or(""), source, about});
  }
  std::ranges::sort(out, {}, &Setting::key);
  return out;
}

Result<std::vector<Setting>> settings_of(AdminClient& client, ClusterPort* brokers,
                                         const ConfigTarget& target, std::string& note) {
  const std::string tried = absl::StrCat("read the settings of ", name_of(target));
  if (target.kind == ConfigTarget::Kind::kTopic || target.kind == ConfigTarget::Kind::kGroup) {
    const int32_t type = target.kind == ConfigTarget::Kind::kTopic ? kTopic : kGroup;
    std::string unread;
    TRY_ASSIGN(auto values, ask_configs(client, {{type, target.name}, {kBroker, ""}, {kFiles, ""}},
                                        tried, unread));
    if (!unread.empty()) note = unread;
    return of_topic_or_group(target, values[0], values[1], values[2], unread.empty());
  }
  if (target.kind == ConfigTarget::Kind::kCluster) {
    TRY_ASSIGN(auto values, ask_configs(client, {{kBroker, ""}, {kFiles, ""}}, tried, note));
    return of_brokers({}, values[0], values[1]);
  }
  if (brokers != nullptr) {
    auto told = brokers->node_config(std::atoi(target.name.c_str()));
    if (told) return settings_from_broker(target, told.value());
    note = absl::StrCat("the properties file of ", name_of(target),
                        " is not shown: ", told.error().came_back);
  }
  TRY_ASSIGN(auto values,
             ask_configs(client, {{kBroker, target.name}, {kBroker, ""}, {kFiles, target.name}},
                         tried, note));
  return of_brokers(values[0], values[1], values[2]);
}

Result<std::vector<Setting>> settings_below(AdminClient& client, const ConfigTarget& target) {
  const std::string node = target.kind == ConfigTarget::Kind::kNode ? target.name : "";
  std::string unread;
  TRY_ASSIGN(auto below, ask_configs(client, {{kBroker, ""}, {kFiles, node}},
                                     "read the settings of the cluster", unread));
  const Values& cluster = below[0];
  const Values& files = below[1];
  if (target.kind == ConfigTarget::Kind::kCluster) return of_brokers({}, {}, files);
  return target.kind == ConfigTarget::Kind::kNode
             ? of_brokers({}, cluster, files)
             : of_topic_or_group(target, {}, cluster, files, unread.empty());
}

Result<void> check_configs_visible(AdminClient& client,
                                   const std::vector<const proto::TopicView*>& topics) {
  constexpr int kTopicsPerRequest = 1000;
  for (auto topic = topics.begin(); topic != topics.end();) {
    proto::AdminRequest request;
    auto& resources = *request.mutable_describe_configs()->mutable_resources();
    for (; topic != topics.end() && resources.size() < kTopicsPerRequest; ++topic) {
      if (!(*topic)->configs().empty()) continue;
      proto::ConfigResource& resource = *resources.Add();
      resource.set_type(kTopic);
      resource.set_name((*topic)->name());
    }
    if (resources.empty()) break;
    TRY_ASSIGN(const auto answer, client.call(std::move(request), "read the configs of topics"));
    for (const proto::DescribedResource& one : answer.describe_configs().resources()) {
      if (exit_of(error_of(one)) != ExitCode::kUnauthorised) continue;
      return problem_of(error_of(one), one.error().message(),
                        "read the configs of topic " + one.name(), one.name());
    }
  }
  return {};
}

Result<std::vector<Setting>> chosen(const std::vector<Setting>& all,
                                    const std::vector<std::string>& keys,
                                    const std::string& tried) {
  if (keys.empty()) return all;
  std::vector<Setting> out;
  for (const std::string& key : keys) {
    const auto found = std::ranges::find(all, key, &Setting::key);
    if (found != all.end()) {
      out.push_back(*found);
      continue;
    }
    std::vector<std::string> names;
    for (const Setting& one : all) names.push_back(one.key);
    const std::string meant = nearest(key, names);
    return Problem{ExitCode::kNotFound, tried, absl::StrCat("there is no key ", key, " here"),
                   cause_of_unknown(meant), "barnabas config list"};
  }
  return out;
}

}  // namespace barnabas::client
