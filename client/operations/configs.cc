#include "client/operations/configs.h"

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <algorithm>

#include "client/operations/node_changes.h"

namespace barnabas::client {
namespace {

const Setting* find_setting(const std::vector<Setting>& settings, const std::string& key) {
  const auto found = std::ranges::find(settings, key, &Setting::key);
  return found == settings.end() ? nullptr : &*found;
}

proto::AdminRequest alter_configs_request(const ConfigTarget& target,
                                          const ConfigOptions& options) {
  proto::AdminRequest request;
  request.mutable_alter_configs()->set_validate_only(options.validate_only);
  proto::ConfigResource& resource = *request.mutable_alter_configs()->add_resources();
  resource.set_type(target.kind == ConfigTarget::Kind::kTopic   ? kTopic
                    : target.kind == ConfigTarget::Kind::kGroup ? kGroup
                                                                : kBroker);
  resource.set_name(target.name);
  for (const auto& [key, value] : options.changes) {
    proto::ConfigChange& change = *resource.add_changes();
    change.set_key(key);
    change.set_value(value);
    change.set_operation(proto::ConfigChange::SET);
  }
  for (const std::string& key : options.unset) {
    proto::ConfigChange& change = *resource.add_changes();
    change.set_key(key);
    change.set_operation(proto::ConfigChange::DELETE);
  }
  return request;
}

const char* source_of(const ConfigTarget& target) {
  switch (target.kind) {
    case ConfigTarget::Kind::kTopic:
      return "topic";
    case ConfigTarget::Kind::kGroup:
      return "group";
    case ConfigTarget::Kind::kNode:
      return "node";
    default:
      return "cluster";
  }
}

// The values before and after. A value that the controllers lack comes from the broker's file.
std::vector<SettingChange> changes_of(const ConfigTarget& target, const ConfigOptions& options,
                                      const std::vector<Setting>& before,
                                      const std::vector<Setting>& after) {
  std::vector<std::string> keys = options.unset;
  for (const auto& [key, value] : options.changes) keys.push_back(key);
  const Setting of_file{"", "", "file"};
  std::vector<SettingChange> out;
  for (const std::string& key : keys) {
    const Setting* old = find_setting(before, key);
    const Setting* now = find_setting(after, key);
    if (old == nullptr) old = &of_file;
    if (now == nullptr) now = &of_file;
    out.push_back({name_of(target), key, old->value, old->source, now->value, now->source,
                   old->assumed, now->assumed});
  }
  return out;
}

Result<void> alter_at_controller(AdminClient& client, const ConfigTarget& target,
                                 const ConfigOptions& options, const std::string& tried) {
  TRY_ASSIGN(const auto answer, client.call(alter_configs_request(target, options), tried));
  for (const proto::AlteredResource& resource : answer.alter_configs().resources()) {
    if (error_of(resource) == ErrorCode::kNone) continue;
    return problem_of(error_of(resource), resource.error().message(), tried, target.name);
  }
  return {};
}

Result<ChangedSettings> change_log_levels(WireCluster& brokers, const ConfigTarget& node,
                                          const ConfigOptions& options) {
  TRY_ASSIGN(const auto before, log_levels(brokers, node));
  const std::string tried = "change the log levels of " + name_of(node);
  TRY(alter_at_broker(brokers, node, options, tried));
  std::vector<Setting> after;
  for (const auto& [logger, level] : options.changes) after.push_back({logger, level, "node"});
  // A logger without a level follows root.
  const Setting* root = find_setting(after, "root");
  if (root == nullptr) root = find_setting(before, "root");
  const std::string inherited = root == nullptr ? "" : root->value;
  for (const std::string& logger : options.unset) after.push_back({logger, inherited, "default"});
  return ChangedSettings{changes_of(node, options, before, after),
                         "log levels last until the broker restarts"};
}

}  // namespace

std::string full_key(std::string name) {
  return name == "advertised" ? std::string("advertised.listeners") : name;
}

Result<void> parse_targets(const TargetNames& names, size_t min, size_t max,
                           ConfigOptions& options) {
  for (const std::string& topic : names.topics) {
    options.targets.push_back({ConfigTarget::Kind::kTopic, topic});
  }
  for (const std::string& group : names.groups) {
    options.targets.push_back({ConfigTarget::Kind::kGroup, group});
  }
  for (const std::string& node : names.nodes) {
    int32_t id = 0;
    if (!absl::SimpleAtoi(node, &id) || id < 0) {
      return usage_problem(absl::StrCat("--node ", node, " is not the id of a broker"),
                           "an id is a number: node.id in the broker's file", "barnabas node list");
    }
    options.targets.push_back({ConfigTarget::Kind::kNode, node});
  }
  if (names.cluster) options.targets.push_back({ConfigTarget::Kind::kCluster, ""});
  const size_t count = options.targets.size();
  if (options.loggers && (count != 1 || names.nodes.empty())) {
    return usage_problem("--logger needs one --node", "each broker has its own log levels",
                         "barnabas config set --node 1 --logger root=DEBUG");
  }
  if (count >= min && count <= max) return {};
  return usage_problem(
      count == 0 ? "no topic, group or broker is named" : "too many resources are named",
      "settings belong to a topic, to a group, to a broker, or to all brokers",
      "--topic NAME   or   --group ID   or   --node ID   or   --cluster");
}

Result<void> check_config_changes(ConfigOptions& options) {
  if (options.changes.empty() && options.unset.empty()) {
    return usage_problem("nothing to set", "neither key=value nor --unset is given",
                         "barnabas config set --topic NAME retention.ms=86400000");
  }
  for (auto& [key, value] : options.changes) {
    key = full_key(key);
    if (options.loggers) absl::AsciiStrToUpper(&value);
  }
  for (std::string& key : options.unset) key = full_key(key);
  return {};
}

Result<std::vector<Setting>> settings_after(AdminClient& client, const ConfigTarget& target,
                                            const ConfigOptions& options,
                                            const std::vector<Setting>& before) {
  std::string ignored;
  if (!options.validate_only) return settings_of(client, nullptr, target, ignored);
  std::vector<Setting> after = before;
  const auto drop = [&](const std::string& key) {
    std::erase_if(after, [&](const Setting& one) { return one.key == key; });
  };
  if (!options.unset.empty()) {
    const auto below = settings_below(client, target);
    // A user who may change a topic or a group may not be allowed to read the cluster's defaults.
    const bool assumes = !below && below.error().exit == ExitCode::kUnauthorised;
    if (!below && !assumes) return below.error();
    for (const std::string& key : options.unset) {
      drop(key);
      if (assumes) {
        const ConfigKey* const about = find_key(key);
        if (about == nullptr) continue;
        after.push_back(
            {key, std::string(about->default_value), "default", about, !about->broker_key.empty()});
      } else if (const Setting* found = find_setting(below.value(), key)) {
        after.push_back(*found);
      }
    }
  }
  for (const auto& [key, value] : options.changes) {
    drop(key);
    after.push_back(dynamic_setting(key, value, source_of(target)));
  }
  return after;
}

Result<ChangedSettings> change_settings(AdminClient& client, WireCluster* brokers,
                                        const ConfigTarget& target, const ConfigOptions& options) {
  const bool reaches_node = brokers != nullptr && target.kind == ConfigTarget::Kind::kNode;
  if (reaches_node && options.loggers) return change_log_levels(*brokers, target, options);
  const std::string tried =
      absl::StrCat(options.validate_only ? "check the settings of " : "change the settings of ",
                   name_of(target));
  std::string note;
  const auto before = settings_of(client, nullptr, target, note);
  if (!before) {
    Problem problem = before.error();
    problem.tried = tried;
    return problem;
  }
  // Only the broker can tell whether it can open a store.
  TRY(reaches_node && needs_broker(*brokers, target, options)
          ? alter_at_broker(*brokers, target, options, tried)
          : alter_at_controller(client, target, options, tried));
  TRY_ASSIGN(const auto after, settings_after(client, target, options, before.value()));
  std::vector<SettingChange> changes = changes_of(target, options, before.value(), after);
  const bool is_exact =
      options.unset.empty() && std::ranges::none_of(changes, &SettingChange::before_assumed);
  return ChangedSettings{std::move(changes), is_exact ? "" : note};
}

Json target_json(const ConfigTarget& target) {
  return {{"kind", source_of(target)}, {"name", target.name}};
}

Json settings_json(const ConfigTarget& target, const std::vector<Setting>& settings, bool all) {
  std::vector<Json> rows;
  for (const auto& [key, value, source, about, assumed] : settings) {
    Json& row = rows.emplace_back(Json{{"key", key}, {"value", value}, {"source", source}});
    if (assumed) row["assumed"] = true;
    if (about == nullptr) continue;
    row["default"] = about->default_value;
    row["type"] = metadata::type_name(about->type);
    if (!all) continue;
    row["allowed"] = metadata::allowed_values(*about);
    row["has_effect"] = about->has_effect;
    row["documentation"] = about->documentation;
  }
  Json object = target_json(target);
  object["configs"] = std::move(rows);
  return object;
}

Json changes_json(const ConfigOptions& options, const std::vector<SettingChange>& changes) {
  Json rows = Json::array();
  for (const SettingChange& change : changes) {
    rows.push_back({{"of", change.of},
                    {"key", change.key},
                    {"before", change.before},
                    {"before_source", change.before_source},
                    {"after", change.after},
                    {"after_source", change.after_source}});
    if (change.before_assumed || change.after_assumed) rows.back()["assumed"] = true;
  }
  return {{"executed", !options.validate_only}, {"changes", std::move(rows)}};
}

}  // namespace barnabas::client
