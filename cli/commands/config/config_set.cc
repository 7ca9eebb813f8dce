// barnabas config set, barnabas topic alter.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>

#include "cli/commands/config/config_flags.h"
#include "cli/commands/config/config_verbs.h"
#include "cli/commands/config/record_loss.h"
#include "cli/commands/config/settings.h"
#include "cli/commands/table.h"
#include "cli/output/json_text.h"
#include "cli/output/tally.h"
#include "common/escape.h"

namespace barnabas::cli {
namespace {

struct Change {
  std::string key;
  std::string before, before_source;
  std::string after, after_source;
};

const Setting* find(const std::vector<Setting>& settings, const std::string& key) {
  const auto found = std::find_if(settings.begin(), settings.end(),
                                  [&](const Setting& one) { return one.key == key; });
  return found == settings.end() ? nullptr : &*found;
}

proto::AdminRequest request_of(const ConfigTarget& target, const ConfigOptions& options) {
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

// What holds once the changes are made; where they are only checked: what would.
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
    if (!below.ok()) return below.problem();
    for (const std::string& key : options.unset) {
      drop(key);
      if (const Setting* found = find(below.value(), key)) after.push_back(*found);
    }
  }
  for (const auto& [key, value] : options.changes) {
    drop(key);
    after.push_back({key, value, source_of(target)});
  }
  return after;
}

// What holds before and after; what the controllers do not know of stands in the broker's file.
std::vector<Change> changes_of(const ConfigOptions& options, const std::vector<Setting>& before,
                               const std::vector<Setting>& after) {
  std::vector<std::string> keys = options.unset;
  for (const auto& [key, value] : options.changes) keys.push_back(key);
  const Setting of_file{"", "", "file"};
  std::vector<Change> out;
  for (const std::string& key : keys) {
    const Setting* old = find(before, key);
    const Setting* now = find(after, key);
    if (old == nullptr) old = &of_file;
    if (now == nullptr) now = &of_file;
    out.push_back({key, old->value, old->source, now->value, now->source});
  }
  return out;
}

std::string shown(const std::string& value, const std::string& source) {
  return source == "file" && value.empty() ? "as its file says"
                                           : absl::StrCat(escape_text(value), " (", source, ")");
}

std::string change_json(const ConfigTarget& target, const Change& change) {
  return JsonObject()
      .add("of", name_of(target))
      .add("key", change.key)
      .add("before", change.before)
      .add("before_source", change.before_source)
      .add("after", change.after)
      .add("after_source", change.after_source)
      .text();
}

ConfigOptions as_changes(const TopicAlterOptions& options) {
  ConfigOptions changes;
  for (const std::string& name : options.names) {
    changes.targets.push_back({ConfigTarget::Kind::kTopic, name});
  }
  changes.changes = options.configs;
  changes.unset = options.unset;
  changes.validate_only = options.validate_only;
  return changes;
}

}  // namespace

int config_set(AdminClient& client, const Output& output, const ConfigOptions& options) {
  Tally tally(output);
  std::vector<std::string> rows;
  for (const ConfigTarget& target : options.targets) {
    const std::string tried =
        absl::StrCat(options.validate_only ? "check the settings of " : "change the settings of ",
                     name_of(target));
    std::string note;
    auto before = settings_of(client, nullptr, target, note);
    if (!before.ok()) {
      Problem problem = before.problem();
      problem.tried = tried;
      tally.failed(problem);
      continue;
    }
    const auto answer = client.call(request_of(target, options), tried);
    if (!answer.ok()) {
      tally.failed(answer.problem());
      continue;
    }
    bool failed = false;
    for (const proto::AlteredResource& resource : answer.value().alter_configs().resources()) {
      if (resource.error().code() == 0) continue;
      failed = true;
      tally.failed(
          problem_of(resource.error().code(), resource.error().message(), tried, target.name));
    }
    if (failed) continue;
    const auto after = settings_after(client, target, options, before.value());
    if (!after.ok()) {
      tally.failed(after.problem());
      continue;
    }
    tally.done();
    if (!note.empty() && !options.unset.empty()) output.note(note);
    for (const auto& [key, value] : options.changes) warn_if_without_effect(output, key, value);
    for (const Change& change : changes_of(options, before.value(), after.value())) {
      if (output.data()) {
        rows.push_back(change_json(target, change));
      } else if (!output.quiet) {
        output.out << escape_text(name_of(target)) << "  " << change.key << ": "
                   << shown(change.before, change.before_source) << " -> "
                   << shown(change.after, change.after_source)
                   << (options.validate_only ? "  would be" : "") << '\n';
      }
    }
  }
  if (output.data()) {
    output.print_data(JsonObject()
                          .add("executed", !options.validate_only)
                          .add_json("changes", json_list(rows))
                          .text(),
                      "changes");
  }
  return tally.exit();
}

std::string loss_by_settings(AdminClient& client, ConfigOptions options) {
  std::erase_if(options.changes, [](const auto& one) { return !can_lose_records(one.first); });
  std::erase_if(options.unset, [](const std::string& key) { return !can_lose_records(key); });
  if (options.validate_only || (options.changes.empty() && options.unset.empty())) return "";
  options.validate_only = true;
  std::vector<std::string> losses;
  for (const ConfigTarget& target : options.targets) {
    std::string ignored;
    const auto before = settings_of(client, nullptr, target, ignored);
    if (!before.ok()) continue;
    const auto after = settings_after(client, target, options, before.value());
    if (!after.ok()) continue;
    const std::vector<std::string> changes = record_losses(before.value(), after.value());
    if (changes.empty()) continue;
    losses.push_back(absl::StrCat(name_of(target), " (", absl::StrJoin(changes, ", "), ")"));
  }
  return losses.empty() ? "" : "lets the brokers delete records of " + absl::StrJoin(losses, ", ");
}

int topic_alter(AdminClient& client, const Output& output, const TopicAlterOptions& options) {
  return config_set(client, output, as_changes(options));
}

void define_topic_alter(Command& command) {
  auto& options = command.store<TopicAlterOptions>();
  command.option("topics", options.names, "Topic names").required();
  command.pairs("-c,--config", "--config", options.configs,
                "Topic config as key=value; repeatable");
  command.option("--unset", options.unset, "Reset this config to its default; repeatable");
  command.option("--validate-only", options.validate_only,
                 "Validate the request without applying it");
  command.validate([&](const Input&) -> std::optional<Problem> {
    if (!options.configs.empty() || !options.unset.empty()) return std::nullopt;
    return usage_problem("nothing to change", "neither -c nor --unset is there",
                         "barnabas topic alter NAME -c retention.ms=86400000");
  });
  command.destroys([&](const Context& context) {
    return loss_by_settings(context.client, as_changes(options));
  });
  command.run = [&](const Context& context) {
    return topic_alter(context.client, context.output, options);
  };
}

void define_config_set(Command& command) {
  auto& options = command.store<ConfigOptions>();
  target_options(command, options, 1, 1);
  command.pairs("changes", "", options.changes, "New values as key=value");
  command.option("--unset", options.unset, "Reset this config to its default; repeatable");
  command.option("--validate-only", options.validate_only,
                 "Validate the request without applying it");
  command.validate([&](const Input&) -> std::optional<Problem> {
    if (options.changes.empty() && options.unset.empty()) {
      return usage_problem("nothing to set", "neither key=value nor --unset is there",
                           "barnabas config set --topic NAME retention.ms=86400000");
    }
    for (auto& [key, value] : options.changes) key = full_key(key);
    for (std::string& key : options.unset) key = full_key(key);
    return std::nullopt;
  });
  command.destroys(
      [&](const Context& context) { return loss_by_settings(context.client, options); });
  command.run = [&](const Context& context) {
    return config_set(context.client, context.output, options);
  };
}

}  // namespace barnabas::cli
