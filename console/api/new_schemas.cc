// Checks a new schema against its subject, and registers it.

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include "client/registry/comparison.h"
#include "client/registry/requests.h"
#include "console/access/credentials.h"
#include "console/access/registry_link.h"
#include "console/api/routes.h"
#include "schema/formats/formats.h"
#include "schema/limits.h"

namespace barnabas::console {
namespace {

// Each costs the registry a request.
constexpr size_t kMaxNewReferences = 100;

// A reference is sent as a name and SUBJECT[:VERSION].
client::SchemaVersion read_new_schema(Params& params) {
  client::SchemaVersion candidate{.subject = params.required_text("subject")};
  candidate.text = params.text("schema", schema::kMaxSchemaBytes);
  const auto type = schema::type_named(params.required_text("type"));
  if (!type.has_value()) params.reject("type must be AVRO, PROTOBUF or JSON");
  candidate.type = type.value_or(candidate.type);
  if (candidate.subject == client::context_prefix(candidate.subject)) {
    params.reject("the subject is empty");
  }
  if (candidate.text.empty()) params.reject("the schema is empty");
  const std::vector<std::string> names = params.list("reference_names");
  const std::vector<std::string> targets = params.list("reference_targets");
  if (names.size() != targets.size() || names.size() > kMaxNewReferences) {
    params.reject(absl::StrCat("a schema has at most ", kMaxNewReferences,
                               " references, each with a name and a subject"));
    return candidate;
  }
  for (size_t i = 0; i < names.size(); ++i) {
    const auto target = client::parse_version_name(targets[i]);
    if (!target.ok()) {
      params.reject(absl::StrCat("reference ", names[i], ": ", target.status().message()));
      break;
    }
    candidate.references.push_back(
        {names[i], target->subject, target->version.value_or(client::kLatestVersion)});
  }
  return candidate;
}

client::Result<void> pin_references(client::RegistryClient& registry,
                                    client::SchemaVersion& candidate) {
  for (client::SchemaReference& reference : candidate.references) {
    if (reference.version != client::kLatestVersion) continue;
    TRY_ASSIGN(const auto found,
               client::get_version(registry,
                                   client::referenced_subject(candidate.subject, reference.subject),
                                   client::kLatestVersion));
    reference.version = found.version;
  }
  return {};
}

client::Problem with_form_advice(client::Problem problem) {
  if (absl::StrContains(problem.next, "--reference")) {
    problem.next = "correct it, or add a reference for each schema that it imports";
  }
  return problem;
}

// Null if either does not parse here. The registry's verdict does not depend on it.
Json changes_from_latest(client::RegistryClient& registry, const client::SchemaVersion& candidate) {
  const auto latest = client::get_version(registry, candidate.subject, client::kLatestVersion);
  if (!latest) return nullptr;
  const auto changes =
      client::compare_versions(latest.value(), candidate, client::versions_of(registry));
  if (!changes) return nullptr;
  return {{"version", latest.value().version},
          {"lines", client::changes_json(changes.value())["lines"]}};
}

}  // namespace

client::Result<std::string> check_schema(Call& call) {
  client::SchemaVersion candidate = read_new_schema(call.params);
  const bool normalize = call.params.flag("normalize");
  TRY(call.params.result());
  RegistryLink& link = call.registry();
  TRY(link.check());
  TRY(pin_references(link.registry(), candidate));
  const auto checked = client::check_candidate(link.registry(), candidate, std::nullopt, normalize);
  if (!checked) return with_form_advice(checked.error());
  const client::CheckOutcome& outcome = checked.value();
  return client::json_text(
      {{"compatible", outcome.verdict.is_compatible},
       {"level", outcome.level},
       {"first", outcome.is_first},
       {"breaks", client::breaks_json(outcome.breaks)},
       {"messages", outcome.verdict.messages},
       {"changes", outcome.is_first ? Json() : changes_from_latest(link.registry(), candidate)}});
}

client::Result<std::string> register_schema(Call& call) {
  client::SchemaVersion candidate = read_new_schema(call.params);
  const bool normalize = call.params.flag("normalize");
  TRY(call.params.result());
  const std::string tried = "register a schema in " + candidate.subject;
  TRY(call.begin_change(tried));
  RegistryLink& link = call.registry();
  TRY(link.check());
  if (needs_login(call.connection) && !link.registry().uses_cluster_login()) {
    return client::Problem{client::ExitCode::kUnauthorised, tried,
                           "this registry does not get your login, so it cannot apply your ACLs",
                           "it is not the cluster's own, or it has no HTTPS",
                           "barnabas schema register SUBJECT FILE"};
  }
  TRY(pin_references(link.registry(), candidate));
  const auto stored = client::register_version(link.registry(), std::move(candidate), normalize);
  if (!stored) return with_form_advice(stored.error());
  link.topics().forget();
  return client::json_text({{"subject", stored.value().subject},
                            {"version", stored.value().version},
                            {"id", stored.value().id}});
}

}  // namespace barnabas::console
