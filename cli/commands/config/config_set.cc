// barnabas config set, barnabas topic alter.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include "cli/commands/config/config_flags.h"
#include "cli/commands/config/config_verbs.h"
#include "cli/commands/config/record_loss.h"
#include "cli/commands/schema/enforcement_warning.h"
#include "cli/commands/table.h"
#include "cli/output/tally.h"
#include "client/kafka_admin/wire_cluster.h"
#include "client/operations/settings.h"
#include "common/escape.h"

namespace barnabas::cli {
namespace {

std::string shown(const std::string& value, const std::string& source, bool assumed) {
  if (assumed) return kUnknownDefault;
  return source == "file" && value.empty() ? "as its file says"
                                           : absl::StrCat(escape_text(value), " (", source, ")");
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

// Returns `exit`, which is that of the change.
int checking_schemas(const Context& context, const ConfigOptions& options, int exit) {
  if (exit != 0 || options.validate_only || !sets_schema_validation(options.changes)) return exit;
  std::vector<std::string> topics;
  for (const ConfigTarget& target : options.targets) {
    if (target.kind == ConfigTarget::Kind::kTopic) topics.push_back(target.name);
  }
  warn_of_unenforceable_schemas(context, topics);
  return exit;
}

}  // namespace

void warn_if_without_effect(const Output& output, const std::string& key,
                            const std::string& value) {
  if (const auto warning = client::effect_warning(key, value)) output.err << *warning << '\n';
}

int config_set(AdminClient& client, const Output& output, const ConfigOptions& options,
               client::WireCluster* brokers) {
  Tally tally(output);
  std::vector<client::SettingChange> changes;
  for (const ConfigTarget& target : options.targets) {
    const auto changed = client::change_settings(client, brokers, target, options);
    if (!changed) {
      tally.failed(changed.error());
      continue;
    }
    tally.done();
    if (!changed.value().note.empty()) output.note(changed.value().note);
    for (const auto& [key, value] : options.changes) warn_if_without_effect(output, key, value);
    for (const client::SettingChange& change : changed.value().changes) {
      changes.push_back(change);
      if (output.data() || output.quiet) continue;
      output.out << escape_text(change.of) << "  " << change.key << ": "
                 << shown(change.before, change.before_source, change.before_assumed) << " -> "
                 << shown(change.after, change.after_source, change.after_assumed)
                 << (options.validate_only ? "  would be" : "") << '\n';
    }
  }
  if (output.data()) output.print_data(client::changes_json(options, changes), "changes");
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
    const auto before = client::settings_of(client, nullptr, target, ignored);
    if (!before) continue;
    const auto after = client::settings_after(client, target, options, before.value());
    if (!after) continue;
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
  command.configs("-c,--config", "--config", options.configs,
                  "Topic config as key=value, such as retention.ms=30d; repeatable");
  command.option("--unset", options.unset, "Reset this config to its default; repeatable");
  command.option("--validate-only", options.validate_only,
                 "Validate the request without applying it");
  command.validate([&](const Input&) -> Result<void> {
    if (!options.configs.empty() || !options.unset.empty()) return {};
    return usage_problem("nothing to change", "neither -c nor --unset is given",
                         "barnabas topic alter NAME -c retention.ms=86400000");
  });
  command.destroys([&](const Context& context) {
    return loss_by_settings(context.client, as_changes(options));
  });
  command.run = [&](const Context& context) {
    return checking_schemas(context, as_changes(options),
                            topic_alter(context.client, context.output, options));
  };
}

void define_config_set(Command& command) {
  auto& options = command.store<ConfigOptions>();
  target_options(command, options, 1, 1);
  logger_option(command, options);
  command.configs("changes", "", options.changes,
                  "New values as key=value. Times and sizes may have units: 30d, 10GB");
  command.option("--unset", options.unset, "Reset this config to its default; repeatable");
  command.option("--validate-only", options.validate_only,
                 "Validate the request without applying it");
  command.validate([&](const Input&) { return client::check_config_changes(options); });
  command.destroys(
      [&](const Context& context) { return loss_by_settings(context.client, options); });
  command.run = [&](const Context& context) {
    client::WireCluster brokers = connect_to_nodes(context);
    return checking_schemas(context, options,
                            config_set(context.client, context.output, options, &brokers));
  };
}

}  // namespace barnabas::cli
