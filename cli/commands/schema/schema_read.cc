// barnabas schema list, get.

#include <absl/strings/str_cat.h>

#include "cli/commands/schema/registry_options.h"
#include "cli/commands/table.h"
#include "client/registry/comparison.h"
#include "schema/formats/formats.h"

namespace barnabas::cli {
namespace {

Result<std::vector<SchemaVersion>> latest_versions(RegistryClient& registry,
                                                   const std::vector<std::string>& subjects,
                                                   client::Deleted deleted) {
  std::vector<SchemaVersion> versions;
  for (const std::string& subject : subjects) {
    auto latest = client::get_version(registry, subject, client::kLatestVersion);
    const bool is_gone = !latest && latest.error().exit == ExitCode::kNotFound;
    if (is_gone && deleted == client::Deleted::kHide) continue;
    if (is_gone) {
      TRY_ASSIGN(const auto numbers, client::list_version_numbers(registry, subject, deleted));
      if (numbers.empty()) continue;
      latest = client::get_version(registry, subject, numbers.back());
    }
    if (!latest) return latest.error();
    const SchemaVersion& found = latest.value();
    versions.push_back({.subject = subject,
                        .version = found.version,
                        .id = found.id,
                        .type = found.type,
                        .deleted = is_gone});
  }
  return versions;
}

int print_versions(const Output& output, const Result<std::vector<SchemaVersion>>& versions) {
  if (!versions) return output.fail(versions.error());
  Table table(
      {{"subject"}, {"version", Align::kRight}, {"id", Align::kRight}, {"type"}, {"state"}});
  Json rows = Json::array();
  for (const SchemaVersion& one : versions.value()) {
    table.add({one.subject, std::to_string(one.version), std::to_string(one.id),
               schema::type_name(one.type), one.deleted ? "deleted" : ""});
    rows.push_back({{"subject", one.subject},
                    {"version", one.version},
                    {"id", one.id},
                    {"schemaType", schema::type_name(one.type)},
                    {"deleted", one.deleted}});
  }
  if (output.data()) {
    output.print_data(Json{{"versions", std::move(rows)}}, "versions");
  } else if (rows.empty()) {
    output.note("no subjects");
  } else {
    output.print(table);
  }
  return 0;
}

}  // namespace

void define_schema_list(Command& command) {
  auto& subject = command.store<std::string>();
  auto& with_deleted = command.store<bool>();
  command.option("subject", subject,
                 "List this subject's versions (default: each subject's latest)");
  command.option("--deleted", with_deleted, "Include soft-deleted subjects and versions");
  run_with_registry(command, [&](const Context& context, RegistryClient& registry) {
    const Output& output = context.output;
    const auto deleted = with_deleted ? client::Deleted::kShow : client::Deleted::kHide;
    if (!subject.empty()) {
      return print_versions(output, client::list_versions(registry, subject, deleted));
    }
    ASSIGN_OR_FAIL(output, const auto subjects, client::list_subjects(registry, deleted));
    if (output.data() || !output.quiet) {
      return print_versions(output, latest_versions(registry, subjects, deleted));
    }
    for (const std::string& name : subjects) output.out << escape_text(name) << '\n';
    return 0;
  });
}

void define_schema_get(Command& command) {
  auto& name = command.store<VersionName>();
  auto& id = command.store<std::optional<int32_t>>();
  version_option(command, "subject", name, "SUBJECT[:VERSION] (default version: latest)");
  command
      .option("--id", id, "Get the schema with this ID, in the subject's context if one is given")
      .range<int32_t>(1, INT32_MAX);
  command.validate([&](const Input&) -> Result<void> {
    if (id.has_value() ? !name.version.has_value() : !name.subject.empty()) return {};
    return usage_problem("name either a version or an id", "each of them selects one schema",
                         "barnabas schema get orders-value:3   or   barnabas schema get --id 7");
  });
  run_with_registry(command, [&](const Context& context, RegistryClient& registry) {
    const Output& output = context.output;
    ASSIGN_OR_FAIL(output, const SchemaVersion version,
                   id.has_value()
                       ? client::get_by_id(registry, *id, name.subject)
                       : client::get_version(registry, name.subject,
                                             name.version.value_or(client::kLatestVersion)));
    if (output.data()) return output.succeed(client::schema_version_json(version), "");
    output.note(absl::StrCat(version.version > 0 ? version.name() + "   " : "", "id ", version.id,
                             "   ", schema::type_name(version.type),
                             version.deleted ? "   deleted" : ""));
    for (const auto& [imported, subject, number] : version.references) {
      output.note(absl::StrCat("reference ", imported, "=", subject, ":", number));
    }
    const std::string text = client::readable_text(version);
    // JSON's own escapes keep the printed schema valid.
    output.out << (version.type == schema::SchemaType::kProtobuf ? escape_text(text, "\n\t")
                                                                 : escape_json_controls(text));
    return 0;
  });
}

}  // namespace barnabas::cli
