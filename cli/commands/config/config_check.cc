#include "cli/commands/config/config_check.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/strip.h>

#include <algorithm>
#include <thread>
#include <vector>

#include "broker/config/config.h"
#include "cli/commands/table.h"
#include "cli/output/json_text.h"
#include "cli/server/plan.h"
#include "common/config/properties.h"
#include "common/config/providers.h"
#include "common/config/text_file.h"
#include "controller/server/config.h"

namespace barnabas::cli {
namespace {

std::string role_of(const Properties& properties, const ConfigCheckOptions& options) {
  if (!options.role.empty()) return options.role;
  const Properties::Entry* const roles = properties.find("process.roles");
  if (roles == nullptr || !absl::StrContains(roles->value, "controller")) return "broker";
  return absl::StrContains(roles->value, "broker") ? "server" : "controller";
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
  std::vector<ConfigFinding> findings;
  const std::string text = read_whole_file(options.file, findings);
  if (!findings.empty()) {
    return output.fail({ExitCode::kNotFound, absl::StrCat("check ", options.file), findings[0].text,
                        "it is elsewhere, or this user may not read it", "ls -l " + options.file});
  }
  Properties properties = Properties::parse_all(text, options.file, findings);
  resolve_providers(properties, findings);
  const std::string role = role_of(properties, options);
  if (role == "server") {
    findings = server::plan_server(server::read_node_settings({.file = options.file})).findings;
  } else if (role == "controller") {
    static_cast<void>(controller::check_config(properties, findings));
  } else {
    const int cores = static_cast<int>(std::max(1U, std::thread::hardware_concurrency()));
    static_cast<void>(broker::check_config(properties, cores, findings));
  }
  if (const std::string decoded = decode_text(text);
      !decoded.empty() && decoded.back() != '\n' && decoded.back() != '\r') {
    findings.push_back(
        {0, "", options.file + ": the last line has no end: is the file complete?", false});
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
                           {"settings", properties.entries().size()},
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
    output.out << options.file << ": as a " << role << "'s, "
               << counted(std::ssize(properties.entries()), "setting", "settings") << ", "
               << counted(errors, "error", "errors") << ", "
               << (warnings == 0 ? "" : counted(warnings, "warning", "warnings") + ", ")
               << counted(remarks - warnings, "remark", "remarks") << '\n';
  }
  return exit;
}

void define_config_check(Command& command) {
  auto& options = command.store<ConfigCheckOptions>();
  command.option("file", options.file, "Properties file, such as server.properties").required();
  command
      .option("--role", options.role,
              "Check the file for this daemon, or as a server for barnabas start (default: by "
              "process.roles, or broker)")
      .one_of({"broker", "controller", "server"});
  command.run_local = [&](const Output& output) { return config_check(output, options); };
}

}  // namespace barnabas::cli
