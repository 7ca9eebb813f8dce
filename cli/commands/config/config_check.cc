#include "cli/commands/config/config_check.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/strip.h>

#include <algorithm>
#include <filesystem>
#include <vector>

#include "broker/config/config.h"
#include "cli/commands/table.h"
#include "cli/output/json_text.h"
#include "cli/server/run_server.h"
#include "common/config/properties.h"
#include "common/config/providers.h"
#include "common/config/service_variables.h"
#include "common/metrics/conditions.h"
#include "common/process/cpu_limit.h"
#include "common/process/process.h"
#include "common/process/temporary_data.h"
#include "controller/server/config.h"

namespace barnabas::cli {
namespace {

struct CheckedSettings {
  std::string role;
  size_t settings = 0;
  std::vector<ConfigFinding> findings = {};
};

// `barnabas start` meets these two errors only when it opens the port or the directory.
void check_controller_port(const server::NodeLayout& layout, std::vector<ConfigFinding>& findings) {
  const Endpoint& own = layout.controller_listener.endpoint;
  if (!layout.is_controller || own.port == 0) return;
  for (const server::Listener& listener : layout.broker_listeners) {
    const Endpoint& other = listener.endpoint;
    if (other.port == own.port &&
        (other.host == own.host || other.host.empty() || own.host.empty())) {
      findings.push_back(
          {0, "listeners",
           absl::StrCat("listeners: ", listener.name, " and ", layout.controller_listener.name,
                        " both use port ", own.port)});
    }
  }
}

void warn_of_temporary_data(std::vector<std::string> directories,
                            std::vector<ConfigFinding>& findings) {
  std::erase(directories, "");
  const std::string detail = describe_temporary_data(directories);
  if (detail.empty()) return;
  findings.push_back({.key = "log.dirs",
                      .text = absl::StrCat("log.dirs: ", detail, ": ",
                                           type_of(Condition::kTemporaryDirectory).meaning,
                                           ". Under systemd's PrivateTmp, a node refuses /tmp"),
                      .is_error = false,
                      .is_warning = true});
}

void check_directory_paths(const server::NodeLayout& layout, std::vector<ConfigFinding>& findings) {
  std::vector<std::string> directories = layout.broker_directories;
  directories.push_back(layout.controller_directory);
  warn_of_temporary_data(directories, findings);
  for (const std::string& directory : directories) {
    std::error_code error;
    for (std::filesystem::path path = directory; path.has_relative_path();
         path = path.parent_path()) {
      if (!std::filesystem::exists(path, error) || std::filesystem::is_directory(path, error))
        continue;
      findings.push_back({0, "",
                          absl::StrCat("cannot keep data in ", directory, ": ", path.string(),
                                       " is not a directory")});
      return;
    }
  }
}

CheckedSettings check_as_server(const ConfigCheckOptions& options) {
  server::NodeSettings settings =
      server::read_node_settings({options.file, options.overrides, environment()});
  CheckedSettings out{"server"};
  for (const auto& [key, entry] : settings.properties.entries()) {
    if (entry.origin != "default") ++out.settings;
  }
  const server::ServerPlan plan = server::plan_server(std::move(settings));
  out.findings = plan.findings;
  if (!first_errors(plan.findings).ok()) return out;
  check_controller_port(plan.layout, out.findings);
  check_directory_paths(plan.layout, out.findings);
  if (const auto result = server::check_plan(plan); !result)
    out.findings.push_back({0, "", result.error().came_back});
  return out;
}

std::string role_of(const Properties& properties, const ConfigCheckOptions& options) {
  if (!options.role.empty()) return options.role;
  // Only `barnabas start` takes --override and Bitnami's KAFKA_CFG_* variables.
  const bool has_bitnami_key = std::ranges::any_of(
      properties.entries(), [](const auto& entry) { return entry.first.starts_with("cfg."); });
  if (options.file.empty() || !options.overrides.empty() || has_bitnami_key) return "server";
  const Properties::Entry* const roles = properties.find("process.roles");
  if (roles == nullptr || !absl::StrContains(roles->value, "controller")) return "broker";
  return absl::StrContains(roles->value, "broker") ? "server" : "controller";
}

CheckedSettings check_settings(const std::string& text, const std::string& source,
                               const ConfigCheckOptions& options) {
  std::vector<ConfigFinding> findings;
  Properties properties = Properties::parse_all(text, source, findings);
  if (properties.entries().empty() && !findings.empty()) {
    return {role_of(properties, options), 0, std::move(findings)};  // every key would be missing
  }
  for (std::string& remark :
       properties.take_environment(without_service_variables(environment()))) {
    findings.push_back({0, "", std::move(remark), false});
  }
  for (const auto& [key, value] : options.overrides) properties.set(key, value);
  resolve_providers(properties, findings);
  const std::string role = role_of(properties, options);
  if (role == "server") return check_as_server(options);
  if (role == "controller") {
    warn_of_temporary_data({controller::check_config(properties, findings).directory}, findings);
  } else {
    warn_of_temporary_data(broker::check_config(properties, usable_cores(), findings).directories,
                           findings);
  }
  if (options.role.empty() && !first_errors(findings).ok() &&
      first_errors(check_as_server(options).findings).ok()) {
    findings.push_back(
        {0, "",
         absl::StrCat("these errors stop barnabas-", role,
                      ", but not barnabas start. To check for that, add --role server"),
         false});
  }
  return {role, properties.entries().size(), std::move(findings)};
}

const char* severity_of(const ConfigFinding& finding) {
  if (finding.is_error) return "error";
  return finding.is_warning ? "warning" : "remark";
}

Json as_json(const ConfigFinding& finding) {
  return {{"severity", severity_of(finding)},
          {"line", finding.line > 0 ? Json(finding.line) : Json()},
          {"key", finding.key.empty() ? Json() : Json(finding.key)},
          {"text", finding.text}};
}

}  // namespace

int config_check(const Output& output, const ConfigCheckOptions& options) {
  std::vector<ConfigFinding> unread;
  const std::string text = options.file.empty() ? "" : read_whole_file(options.file, unread);
  if (!unread.empty()) {
    return output.fail({ExitCode::kNotFound, absl::StrCat("check ", options.file), unread[0].text,
                        "the path is wrong, or this user may not read the file",
                        "ls -l " + options.file});
  }
  const std::string source = options.file.empty() ? "the environment" : options.file;
  auto [role, settings, findings] = check_settings(text, source, options);
  if (!text.empty() && text.back() != '\n' && text.back() != '\r') {
    findings.push_back(
        {0, "", options.file + ": the last line has no newline: is the file complete?", false});
  }
  std::stable_sort(findings.begin(), findings.end(),
                   [](const ConfigFinding& a, const ConfigFinding& b) {
                     return (a.line == 0 ? INT32_MAX : a.line) < (b.line == 0 ? INT32_MAX : b.line);
                   });
  const auto errors = std::ranges::count_if(findings, &ConfigFinding::is_error);
  const auto remarks = static_cast<int64_t>(findings.size()) - errors;
  const auto warnings = std::ranges::count_if(findings, &ConfigFinding::is_warning);
  const int exit = errors == 0 ? 0 : static_cast<int>(ExitCode::kFailed);

  if (output.data()) {
    std::vector<Json> list;
    for (const ConfigFinding& finding : findings) list.push_back(as_json(finding));
    output.print_data(Json{{"file", options.file},
                           {"role", role},
                           {"ok", errors == 0},
                           {"settings", settings},
                           {"errors", errors},
                           {"remarks", remarks},
                           {"findings", list}},
                      "findings");
    return exit;
  }
  for (const ConfigFinding& finding : findings) {
    output.out << output.painted(severity_of(finding), finding.is_error ? kRed : kYellow) << "  "
               << finding.text << '\n';
  }
  if (!output.quiet) {
    output.out << source << ": as a " << role << "'s, "
               << counted(static_cast<int64_t>(settings), "setting", "settings") << ", "
               << counted(errors, "error", "errors") << ", "
               << (warnings == 0 ? "" : counted(warnings, "warning", "warnings") + ", ")
               << counted(remarks - warnings, "remark", "remarks") << '\n';
  }
  return exit;
}

void define_config_check(Command& command) {
  auto& options = command.store<ConfigCheckOptions>();
  command.option("file", options.file,
                 "Properties file, such as server.properties (default: only KAFKA_* variables)");
  command.pairs("--override", "--override", options.overrides,
                "Setting as key=value, as for barnabas start; repeatable");
  command
      .option("--role", options.role,
              "Check the file for this daemon, or as a server for barnabas start (default: by "
              "process.roles, or broker; server with --override or without a file)")
      .one_of({"broker", "controller", "server"});
  command.run_local = [&](const Output& output) { return config_check(output, options); };
}

}  // namespace barnabas::cli
