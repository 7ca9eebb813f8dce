// barnabas schema export, import.

#include <absl/strings/str_cat.h>

#include "cli/commands/schema/schema_file.h"
#include "cli/commands/table.h"
#include "client/registry/import_plan.h"

namespace barnabas::cli {
namespace {

using client::ImportStep;

// The action and the change, for a row of the plan.
std::pair<const char*, std::string> describe_step(const ImportStep& step) {
  using enum ImportStep::Kind;
  if (step.kind == kConfig) return {"config", client::json_text(step.settings.config)};
  if (step.version == nullptr) {
    return {"mode", step.settings.mode.empty() ? "inherit" : step.settings.mode};
  }
  return {step.kind == kAdd ? "add" : "soft-delete",
          absl::StrCat("version ", step.version->version, ", id ", step.version->id,
                       step.is_unchecked ? ", unchecked" : "")};
}

void print_import(const Output& output, const client::ImportPlan& plan, size_t done, bool dry_run) {
  Table table({{"action"}, {"subject"}, {"change"}});
  Json rows = Json::array();
  size_t added = 0;
  for (const ImportStep& step : plan.steps) {
    const auto [action, change] = describe_step(step);
    added += step.kind == ImportStep::Kind::kAdd && rows.size() < done ? 1 : 0;
    table.add({action, step.scope.empty() ? "(registry)" : step.scope, change});
    rows.push_back({{"action", action}, {"subject", step.scope}, {"change", change}});
  }
  if (output.data()) {
    return output.print_data(Json{{"dry_run", dry_run},
                                  {"done", done},
                                  {"steps", std::move(rows)},
                                  {"conflicts", plan.conflicts}},
                             "steps");
  }
  for (const std::string& one : plan.conflicts)
    output.out << "conflict " << escape_text(one) << '\n';
  if (!plan.conflicts.empty()) return;
  if (plan.steps.empty()) return output.note("the registry already has all of it");
  if (dry_run) output.print(table);
  output.note(dry_run ? "nothing was changed"
                      : absl::StrCat("imported ", counted(added, "version", "versions"), " in ",
                                     counted(done, "step", "steps")));
}

int import_archive(const Output& output, RegistryClient& registry, const std::string& path,
                   bool dry_run, bool unchecked) {
  const std::string tried = "import " + path;
  ASSIGN_OR_FAIL(output, const auto text, read_input(path));
  const auto wanted = client::parse_archive(text);
  if (!wanted.ok()) {
    return output.fail({ExitCode::kFailed, tried, std::string(wanted.status().message()),
                        "the file is cut off, or is not an export",
                        "barnabas schema export > FILE"});
  }
  // An interrupted import may have left a mode on a subject that has no version yet.
  std::vector<std::string> scopes;
  for (const auto& [scope, own] : wanted->settings) scopes.push_back(scope);
  for (const SchemaVersion& version : wanted->versions) scopes.push_back(version.subject);
  ASSIGN_OR_FAIL(output, const auto present, client::read_registry(registry, scopes));

  const client::ImportPlan plan = client::plan_import(*wanted, present, unchecked);
  Result<void> result;
  if (!plan.conflicts.empty()) {
    result = Problem{
        ExitCode::kExists, tried,
        counted(std::ssize(plan.conflicts), "conflict", "conflicts") + "; nothing was changed",
        "the registry has other schemas with these ids or versions, or a schema does not parse",
        "import into an empty registry, or delete those schemas permanently; --unchecked takes "
        "schemas that do not parse"};
  }
  size_t done = 0;
  while (!dry_run && result.has_value() && done < plan.steps.size()) {
    result = client::run_import_step(registry, plan.steps[done]);
    if (result) ++done;
  }
  print_import(output, plan, done, dry_run);
  if (!result && done > 0) {
    result.error().exit = ExitCode::kPartial;
    result.error().next += "; then run the import again, which also ends IMPORT mode";
  }
  TRY_OR_FAIL(output, result);
  return 0;
}

}  // namespace

void define_schema_export(Command& command) {
  command.reports_progress = true;
  run_with_registry(command, [](const Context& context, RegistryClient& registry) {
    ASSIGN_OR_FAIL(context.output, const auto archive, client::read_registry(registry));
    context.output.out << client::archive_text(archive);
    context.output.note("exported " + counted(std::ssize(archive.versions), "version", "versions"));
    return 0;
  });
}

void define_schema_import(Command& command) {
  auto& path = command.store<std::string>();
  auto& dry_run = command.store<bool>();
  auto& unchecked = command.store<bool>();
  command.reports_progress = true;
  command.option("file", path, "File from schema export, or - for stdin").required();
  command.option("--dry-run", dry_run,
                 "Show the steps and the conflicts without changing anything");
  command.option("--unchecked", unchecked, "Also store the schemas that do not parse");
  run_with_registry(command, [&](const Context& context, RegistryClient& registry) {
    return import_archive(context.output, registry, path, dry_run, unchecked);
  });
}

}  // namespace barnabas::cli
