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
Result<void> inherit_level(RegistryClient& registry, const std::string& scope) {
  TRY_ASSIGN(auto own, client::get_settings(registry, scope, client::Inherited::kNo));
  Json& rest = own.config;
  if (rest.is_null()) return {};
  rest.erase("compatibilityLevel");
  TRY(client::set_config(registry, scope, nullptr));
  return rest.empty() ? Result<void>() : client::set_config(registry, scope, rest);
}

Result<void> change_scope(RegistryClient& registry, const ScopeChange& change) {
  const auto set_config = [&]() -> Result<void> {
    if (!change.validates.empty()) {
      const Json config{{"validateNewSchemas", change.validates == "true"}};
      TRY(client::set_config(registry, change.scope, config));
    }
    if (change.level.empty()) return {};
    if (change.level == kInherit) return inherit_level(registry, change.scope);
    return client::set_config(registry, change.scope, {{"compatibilityLevel", change.level}});
  };
  // The config cannot change while the scope is read-only.
  const bool locks = change.mode.starts_with("READONLY");
  if (locks) TRY(set_config());
  if (!change.mode.empty()) {
    const std::string mode = change.mode == kInherit ? "" : change.mode;
    TRY(client::set_mode(registry, change.scope, mode, change.force));
  }
  return locks ? Result<void>() : set_config();
}

int print_scope(const Output& output, RegistryClient& registry, const std::string& scope) {
  ASSIGN_OR_FAIL(output, const auto own,
                 client::get_settings(registry, scope, client::Inherited::kNo));
  ASSIGN_OR_FAIL(output, const auto effective,
                 client::get_settings(registry, scope, client::Inherited::kYes));
  const bool inherits_level = own.level().empty(), inherits_mode = own.mode.empty();
  const std::string level = effective.level(), mode = effective.mode;
  const bool is_lax = !effective.validates_new_schemas();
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
  command.validate([&](const Input&) -> Result<void> {
    if (!name.version.has_value()) return {};
    return usage_problem(
        "the subject has a version", "the registry numbers the versions",
        "repeat the command without it; add :all if it is part of the subject's name");
  });
  run_with_registry(command, [&](const Context& context, RegistryClient& registry) {
    auto version = read_candidate(registry, name.subject, path, file);
    if (version) version = client::register_version(registry, version.value(), normalize);
    if (!version) return context.output.fail(version.error());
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
    ASSIGN_OR_FAIL(context.output, const auto numbers,
                   client::delete_versions(registry, name, permanent));
    return context.output.succeed(
        {{"subject", name.subject}, {"versions", numbers}, {"permanent", permanent}},
        escape_text(absl::StrCat("deleted version", numbers.size() == 1 ? " " : "s ",
                                 absl::StrJoin(numbers, ", "), " of ", name.subject,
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
  command.validate([&](const Input&) -> Result<void> {
    change.scope = scope.value_or("");
    if (scope != "") return {};
    return usage_problem("the subject is empty", "a shell variable is not set",
                         "name a subject, or leave it out for the whole registry");
  });
  run_with_registry(command, [&](const Context& context, RegistryClient& registry) {
    TRY_OR_FAIL(context.output, change_scope(registry, change));
    return print_scope(context.output, registry, change.scope);
  });
}

}  // namespace barnabas::cli
