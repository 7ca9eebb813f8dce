#include "cli/commands/schema/enforcement_warning.h"

#include <absl/strings/str_cat.h>

#include <optional>
#include <set>

#include "cli/commands/schema/registry_options.h"
#include "client/operations/settings.h"
#include "client/registry/loader.h"
#include "common/escape.h"
#include "metadata/rules/schema_subjects.h"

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
    if (!settings && settings.error().exit == ExitCode::kNotFound) continue;
    if (!settings) return settings.error();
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

Result<void> add_record_subjects(RegistryClient& registry, StrictSubjectNames& subjects) {
  if (subjects.prefixes.empty()) return {};
  TRY_ASSIGN(const auto all, client::list_subjects(registry, client::Deleted::kHide));
  for (const std::string& subject : all) {
    for (const std::string& prefix : subjects.prefixes) {
      if (subject.starts_with(prefix) && metadata::may_end_in_record_name(subject) &&
          client::context_prefix(subject) == client::context_prefix(prefix)) {
        subjects.names.insert(subject);
      }
    }
  }
  return {};
}

Result<void> print_unenforceable(const Context& context, const std::vector<std::string>& topics) {
  TRY_ASSIGN(auto subjects, strict_subjects_of(context.client, topics));
  if (subjects.names.empty() && subjects.prefixes.empty()) return {};
  TRY_ASSIGN(RegistryClient registry, open_registry(context, ""));
  TRY(add_record_subjects(registry, subjects));
  for (const std::string& subject : subjects.names) {
    const auto versions = client::list_versions(registry, subject, client::Deleted::kHide);
    if (!versions && versions.error().exit == ExitCode::kNotFound) continue;
    if (!versions) return versions.error();
    for (const SchemaVersion& version : versions.value()) {
      const auto loaded = client::load_schema(version, client::versions_of(registry));
      const std::string cause = loaded.has_value() ? loaded.value().parsed->unenforceable_part()
                                                   : loaded.error().came_back;
      if (!cause.empty()) warn_of_unenforceable_part(context.output, version.name(), cause);
    }
  }
  return {};
}

}  // namespace

void warn_of_unenforceable_part(const Output& output, const std::string& version,
                                const std::string& cause) {
  output.err << "warning: records are not fully checked against "
             << escape_text(version + ": " + cause) << '\n';
}

void warn_of_unenforceable_schemas(const Context& context, const std::vector<std::string>& topics) {
  const Result<void> result = print_unenforceable(context, topics);
  if (result) return;
  context.output.note(
      absl::StrCat("barnabas status will show whether the schemas can be enforced; could not ",
                   result.error().tried, ": ", result.error().came_back));
}

}  // namespace barnabas::cli
