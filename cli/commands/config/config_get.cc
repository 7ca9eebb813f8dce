// barnabas config get, describe, diff.

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "cli/commands/config/config_flags.h"
#include "cli/commands/config/config_verbs.h"
#include "cli/commands/table.h"
#include "cli/output/json_text.h"
#include "client/kafka_admin/wire_cluster.h"
#include "client/operations/node_changes.h"
#include "client/operations/settings.h"
#include "common/escape.h"
#include "metadata/settings/runtime_keys.h"

namespace barnabas::cli {
namespace {

std::string text(std::string_view view) { return std::string(view); }

void print(const Output& output, const ConfigTarget& target, const std::vector<Setting>& settings,
           bool all) {
  if (output.data()) {
    output.print_data(client::settings_json(target, settings, all), "configs");
    return;
  }
  if (output.quiet) {
    for (const Setting& setting : settings) {
      output.out << (settings.size() == 1 ? "" : setting.key + "=") << escape_text(setting.value)
                 << '\n';
    }
    return;
  }
  Table table(
      {{"key"}, {"value"}, {"source"}, {"default"}, {"type"}, {"allowed"}, {"note"}, {"meaning"}});
  for (const Setting& setting : settings) {
    const ConfigKey* about = setting.about;
    const bool more = about != nullptr && (all || output.wide());
    table.add({setting.key, setting.value, setting.source, more ? text(about->default_value) : "",
               more ? text(metadata::type_name(about->type)) : "",
               more ? metadata::allowed_values(*about) : "",
               about != nullptr && !about->has_effect ? "no effect" : "",
               about != nullptr && all ? text(about->documentation) : ""});
  }
  output.print(table);
}

int show(AdminClient& client, ClusterPort& brokers, const Output& output,
         const ConfigOptions& options, bool all) {
  const ConfigTarget& target = options.targets.front();
  std::string note;
  ASSIGN_OR_FAIL(output, auto settings, client::settings_of(client, &brokers, target, note));
  const bool of_brokers =
      target.kind == ConfigTarget::Kind::kNode || target.kind == ConfigTarget::Kind::kCluster;
  for (const std::string& key : options.keys) {
    const ConfigKey* const about = metadata::find_runtime_key(key);
    if (!of_brokers || about == nullptr || std::ranges::count(settings, key, &Setting::key) > 0)
      continue;
    settings.push_back({key, "", "file", about});
    if (note.empty())
      note =
          absl::StrCat(escape_text(key), " is not set at runtime, so each broker's file applies");
  }
  ASSIGN_OR_FAIL(
      output, auto wanted,
      chosen(settings, options.keys, absl::StrCat("read the settings of ", name_of(target))));
  print(output, target, wanted, all);
  if (!note.empty()) output.note(note);
  return 0;
}

int show_log_levels(const Context& context, const ConfigOptions& options) {
  const ConfigTarget& node = options.targets.front();
  client::WireCluster brokers = connect_to_nodes(context);
  ASSIGN_OR_FAIL(context.output, const auto levels, client::log_levels(brokers, node));
  ASSIGN_OR_FAIL(context.output, const auto wanted,
                 chosen(levels, options.keys, "read the log levels of " + name_of(node)));
  print(context.output, node, wanted, false);
  return 0;
}

// One target: what is not at its default.
int own_diff(const Output& output, const ConfigTarget& target, std::vector<Setting> settings) {
  std::erase_if(settings, [](const Setting& setting) { return setting.at_default(); });
  if (settings.empty() && !output.data()) {
    output.note(absl::StrCat("all settings of ", name_of(target), " are at their defaults"));
    return 0;
  }
  if (output.data() || output.quiet) {
    print(output, target, settings, false);
    return 0;
  }
  Table table({{"key"}, {"value"}, {"default"}, {"source"}});
  for (const Setting& setting : settings) {
    table.add({setting.key, setting.value,
               setting.about == nullptr ? "-" : text(setting.about->default_value),
               setting.source});
  }
  output.print(table);
  return 0;
}

void define_show(Command& command, decltype(config_get)* run) {
  auto& options = command.store<ConfigOptions>();
  command.watchable = true;
  target_options(command, options, 1, 1);
  logger_option(command, options);
  command.option("keys", options.keys, "Config names (default: all)");
  command.validate([&](const Input&) -> Result<void> {
    for (std::string& key : options.keys) key = client::full_key(key);
    return {};
  });
  command.run = [&options, run](const Context& context) {
    if (options.loggers) return show_log_levels(context, options);
    return run(context.client, context.brokers, context.output, options);
  };
}

}  // namespace

int config_get(AdminClient& client, ClusterPort& brokers, const Output& output,
               const ConfigOptions& options) {
  return show(client, brokers, output, options, false);
}

int config_describe(AdminClient& client, ClusterPort& brokers, const Output& output,
                    const ConfigOptions& options) {
  return show(client, brokers, output, options, true);
}

int config_diff(AdminClient& client, ClusterPort& brokers, const Output& output,
                const ConfigOptions& options) {
  std::vector<std::vector<Setting>> sides;
  for (const ConfigTarget& target : options.targets) {
    std::string note;
    ASSIGN_OR_FAIL(output, auto settings, client::settings_of(client, &brokers, target, note));
    if (!note.empty()) output.note(note);
    sides.push_back(std::move(settings));
  }
  if (sides.size() == 1) return own_diff(output, options.targets[0], std::move(sides[0]));
  const std::string left = name_of(options.targets[0]);
  const std::string right = name_of(options.targets[1]);
  std::vector<Json> rows;
  Table table({{"key"}, {left}, {right}});
  for (const Setting& one : sides[0]) {
    auto other = chosen(sides[1], {one.key}, "");
    const std::string value = other.has_value() ? other.value()[0].value : "-";
    const std::string source = other.has_value() ? other.value()[0].source : "";
    if (one.value == value) continue;
    rows.push_back(Json{{"key", one.key},
                        {"left", one.value},
                        {"left_source", one.source},
                        {"right", value},
                        {"right_source", source}});
    table.add({one.key, absl::StrCat(one.value, " (", one.source, ")"),
               absl::StrCat(value, source.empty() ? "" : absl::StrCat(" (", source, ")"))});
  }
  if (output.data()) {
    output.print_data(Json{{"left", client::target_json(options.targets[0])},
                           {"right", client::target_json(options.targets[1])},
                           {"differences", rows}},
                      "differences");
  } else if (rows.empty()) {
    output.note(absl::StrCat(left, " and ", right, " have the same settings"));
  } else {
    output.print(table);
  }
  return 0;
}

void define_config_get(Command& command) { define_show(command, config_get); }
void define_config_describe(Command& command) { define_show(command, config_describe); }

void define_config_diff(Command& command) {
  auto& options = command.store<ConfigOptions>();
  command.watchable = true;
  target_options(command, options, 1, 2);
  command.run = [&](const Context& context) {
    return config_diff(context.client, context.brokers, context.output, options);
  };
}

}  // namespace barnabas::cli
