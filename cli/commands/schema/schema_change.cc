// barnabas schema register, delete, config.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include "cli/commands/schema/schema_file.h"
#include "cli/commands/table.h"
#include "client/registry/levels.h"

namespace barnabas::cli {
namespace {

constexpr char kInherit[] = "inherit";

struct ScopeChange {
  std::string scope;
  std::string level;
  std::string mode;
  std::string validates;  // "true", "false" or empty
  bool force = false;
};

// Removing the config is the only way to drop its level, so the other fields are set again.
std::optional<Problem> inherit_level(RegistryClient& registry, const std::string& scope) {
  auto own = client::get_settings(registry, scope, client::Inherited::kNo);
  if (!own.ok()) return own.problem();
  Json& rest = own.value().config;
  if (rest.is_null()) return std::nullopt;
  rest.erase("compatibilityLevel");
  if (auto problem = client::set_config(registry, scope, nullptr)) return problem;
  return rest.empty() ? std::nullopt : client::set_config(registry, scope, rest);
}

std::optional<Problem> change_scope(RegistryClient& registry, const ScopeChange& change) {
  const auto set_config = [&]() -> std::optional<Problem> {
    if (!change.validates.empty()) {
      const Json config{{"validateNewSchemas", change.validates == "true"}};
      if (auto problem = client::set_config(registry, change.scope, config)) return problem;
    }
    if (change.level.empty()) return std::nullopt;
    if (change.level == kInherit) return inherit_level(registry, change.scope);
    return client::set_config(registry, change.scope, {{"compatibilityLevel", change.level}});
  };
  // The config cannot change while the scope is read-only.
  const bool locks = change.mode.starts_with("READONLY");
  if (auto problem = locks ? set_config() : std::nullopt) return problem;
  if (!change.mode.empty()) {
    const std::string mode = change.mode == kInherit ? "" : change.mode;
    if (auto problem = client::set_mode(registry, change.scope, mode, change.force)) return problem;
  }
  return locks ? std::nullopt : set_config();
}

int print_scope(const Output& output, RegistryClient& registry, const std::string& scope) {
  const auto own = client::get_settings(registry, scope, client::Inherited::kNo);
  if (!own.ok()) return output.fail(own.problem());
  const auto effective = client::get_settings(registry, scope, client::Inherited::kYes);
  if (!effective.ok()) return output.fail(effective.problem());
  const bool inherits_level = own.value().level().empty(), inherits_mode = own.value().mode.empty();
  const std::string level = effective.value().level(), mode = effective.value().mode;
  const bool is_lax = !effective.value().validates_new_schemas();
  return output.succeed(
      {{"subject", scope},
       {"compatibility", level},
       {"compatibility_inherited", inherits_level},
       {"mode", mode},
       {"mode_inherited", inherits_mode},
       {"validate_new_schemas", !is_lax}},
      escape_text(absl::StrCat(scope.empty() ? "the registry" : scope, "   compatibility ", level,
                               inherits_level ? " (inherited)" : "", "   mode ", mode,
                               inherits_mode ? " (inherited)" : "",
                               is_lax ? "   new schemas are not validated" : "")));
}

}  // namespace

void define_schema_register(Command& command) {
  auto& name = command.store<VersionName>();
  auto& path = command.store<std::string>();
  auto& file = command.store<SchemaFileOptions>();
  auto& normalize = command.store<bool>();
  version_option(command, "subject", name, "Subject, such as orders-value").required();
  command.option("file", path, "Schema file, or - for stdin").required();
  schema_file_options(command, file);
  command.option("--normalize", normalize, "Store the schema in its normal form");
  command.validate([&](const Input&) -> std::optional<Problem> {
    if (!name.version.has_value()) return std::nullopt;
    return usage_problem(
        "the subject has a version", "the registry numbers the versions",
        "repeat the command without it; add :all if it is part of the subject's name");
  });
  run_with_registry(command, [&](const Context& context, RegistryClient& registry) {
    auto version = read_candidate(registry, name.subject, path, file);
    if (version.ok()) version = client::register_version(registry, version.value(), normalize);
    if (!version.ok()) return context.output.fail(version.problem());
    const SchemaVersion& stored = version.value();
    return context.output.succeed(
        {{"subject", stored.subject}, {"version", stored.version}, {"id", stored.id}},
        escape_text(absl::StrCat("registered ", stored.name(), " with id ", stored.id)));
  });
}

void define_schema_delete(Command& command) {
  auto& name = command.store<VersionName>();
  auto& permanent = command.store<bool>();
  version_option(command, "subject", name, "SUBJECT for all of its versions, or SUBJECT:VERSION")
      .required();
  command.option("--permanent", permanent,
                 "Also remove the schema's ID, so that its records can no longer be decoded");
  command.destroys([&](const Context&) {
    const std::string versions = !name.version.has_value() ? "all versions"
                                 : name.version == client::kLatestVersion
                                     ? "the latest version"
                                     : absl::StrCat("version ", *name.version);
    return absl::StrCat("deletes ", versions, " of ", name.subject,
                        permanent ? " permanently: their records may become unreadable" : "");
  });
  run_with_registry(command, [&](const Context& context, RegistryClient& registry) {
    const auto numbers = client::delete_versions(registry, name, permanent);
    if (!numbers.ok()) return context.output.fail(numbers.problem());
    return context.output.succeed(
        {{"subject", name.subject}, {"versions", numbers.value()}, {"permanent", permanent}},
        escape_text(absl::StrCat("deleted version", numbers.value().size() == 1 ? " " : "s ",
                                 absl::StrJoin(numbers.value(), ", "), " of ", name.subject,
                                 permanent ? " permanently" : "; records can still be decoded")));
  });
}

void define_schema_config(Command& command) {
  auto& change = command.store<ScopeChange>();
  auto& scope = command.store<std::optional<std::string>>();
  std::vector<std::string> levels = client::compatibility_levels();
  levels.emplace_back(kInherit);
  command.option("subject", scope,
                 "Subject, or a context such as :.staging: (default: the whole registry)");
  command.option("--compatibility", change.level, "Set the compatibility level").one_of(levels);
  command.option("--mode", change.mode, "Set the mode")
      .one_of({"READWRITE", "READONLY", "READONLY_OVERRIDE", "IMPORT", kInherit});
  command
      .option("--validate-new-schemas", change.validates,
              "With false, accept invalid names, defaults and keywords in new versions")
      .one_of({"true", "false"});
  command.option("--force", change.force, "Allow --mode IMPORT where schemas exist");
  command.validate([&](const Input&) -> std::optional<Problem> {
    change.scope = scope.value_or("");
    if (scope != "") return std::nullopt;
    return usage_problem("the subject is empty", "a shell variable is not set",
                         "name a subject, or leave it out for the whole registry");
  });
  run_with_registry(command, [&](const Context& context, RegistryClient& registry) {
    if (const auto problem = change_scope(registry, change)) return context.output.fail(*problem);
    return print_scope(context.output, registry, change.scope);
  });
}

}  // namespace barnabas::cli
