#include "cli/commands/schema/enforcement_warning.h"

#include <absl/strings/str_cat.h>

#include <optional>
#include <set>

#include "cli/commands/schema/registry_options.h"
#include "client/operations/settings.h"
#include "client/registry/loader.h"
#include "common/escape.h"
#include "metadata/schema_subjects.h"

namespace barnabas::cli {
namespace {

// Both are qualified.
struct StrictSubjectNames {
  std::set<std::string> names, prefixes;
};

Result<StrictSubjectNames> strict_subjects_of(AdminClient& client,
                                              const std::vector<std::string>& topics) {
  StrictSubjectNames subjects;
  for (const std::string& topic : topics) {
    std::string note;
    const auto settings =
        client::settings_of(client, nullptr, {client::ConfigTarget::Kind::kTopic, topic}, note);
    if (!settings.ok() && settings.problem().exit == ExitCode::kNotFound) continue;
    if (!settings.ok()) return settings.problem();
    metadata::ConfigMap values;
    for (const client::Setting& setting : settings.value()) values[setting.key] = setting.value;
    const metadata::SchemaRules rules = metadata::schema_rules(values);
    if (!rules.is_strict) continue;
    const std::string context = rules.context == "." ? "" : ":" + rules.context + ":";
    const auto [names, prefixes] = metadata::validated_subjects(topic, rules);
    for (const std::string& name : names) subjects.names.insert(context + name);
    for (const std::string& prefix : prefixes) subjects.prefixes.insert(context + prefix);
  }
  return subjects;
}

std::optional<Problem> add_record_subjects(RegistryClient& registry, StrictSubjectNames& subjects) {
  if (subjects.prefixes.empty()) return std::nullopt;
  const auto all = client::list_subjects(registry, client::Deleted::kHide);
  if (!all.ok()) return all.problem();
  for (const std::string& subject : all.value()) {
    for (const std::string& prefix : subjects.prefixes) {
      if (subject.starts_with(prefix) && metadata::may_end_in_record_name(subject) &&
          client::context_prefix(subject) == client::context_prefix(prefix)) {
        subjects.names.insert(subject);
      }
    }
  }
  return std::nullopt;
}

std::optional<Problem> print_unenforceable(const Context& context,
                                           const std::vector<std::string>& topics) {
  auto subjects = strict_subjects_of(context.client, topics);
  if (!subjects.ok()) return subjects.problem();
  if (subjects.value().names.empty() && subjects.value().prefixes.empty()) return std::nullopt;
  auto opened = open_registry(context, "");
  if (!opened.ok()) return opened.problem();
  RegistryClient& registry = opened.value();
  if (auto problem = add_record_subjects(registry, subjects.value())) return problem;
  for (const std::string& subject : subjects.value().names) {
    const auto versions = client::list_versions(registry, subject, client::Deleted::kHide);
    if (!versions.ok() && versions.problem().exit == ExitCode::kNotFound) continue;
    if (!versions.ok()) return versions.problem();
    for (const SchemaVersion& version : versions.value()) {
      const auto loaded = client::load_schema(version, client::versions_of(registry));
      const std::string cause =
          loaded.ok() ? loaded.value().parsed->unenforceable_part() : loaded.problem().came_back;
      if (!cause.empty()) warn_of_unenforceable_part(context.output, version.name(), cause);
    }
  }
  return std::nullopt;
}

}  // namespace

void warn_of_unenforceable_part(const Output& output, const std::string& version,
                                const std::string& cause) {
  output.err << "warning: records are not fully checked against "
             << escape_text(version + ": " + cause) << '\n';
}

void warn_of_unenforceable_schemas(const Context& context, const std::vector<std::string>& topics) {
  const std::optional<Problem> problem = print_unenforceable(context, topics);
  if (!problem.has_value()) return;
  context.output.note(
      absl::StrCat("barnabas status will show whether the schemas can be enforced; could not ",
                   problem->tried, ": ", problem->came_back));
}

}  // namespace barnabas::cli
