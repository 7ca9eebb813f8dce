// The subjects of the schema registry and of a topic, their versions, and the changes between two.

#include <algorithm>

#include "client/registry/comparison.h"
#include "client/registry/requests.h"
#include "console/access/registry_link.h"
#include "console/api/paging.h"
#include "console/api/routes.h"
#include "schema/formats/formats.h"

namespace barnabas::console {
namespace {

int32_t version_param(Params& params, const std::string& name) {
  return static_cast<int32_t>(params.number(name, client::kLatestVersion, 1, INT32_MAX));
}

}  // namespace

client::Result<std::string> list_subjects(Call& call) {
  Paging paging(call.params);
  TRY(call.params.result());
  RegistryLink& link = call.registry();
  if (const auto linked = link.check(); !linked) {
    if (!client::is_no_registry(linked.error())) return linked.error();
    paging.set_total(0);
    return paging.json({}, {{"registry", nullptr}});
  }
  client::RegistryClient& registry = link.registry();
  const Instant deadline = registry.now() + call.timeout;
  TRY_ASSIGN(auto subjects, client::list_subjects(registry, client::Deleted::kHide));
  std::erase_if(subjects, [&](const std::string& name) { return !paging.matches(name); });
  std::vector<Json> rows;
  std::string missing;
  for (const std::string& subject : paging.select(subjects)) {
    Json& row = rows.emplace_back(Json{{"subject", subject}});
    if (registry.now() >= deadline) {
      missing = "the registry is slow, so some subjects have no details";
      continue;
    }
    const auto latest = client::get_version(registry, subject, client::kLatestVersion);
    if (!latest) {
      missing = latest.error().came_back;
      continue;
    }
    row["version"] = latest.value().version;
    row["id"] = latest.value().id;
    row["type"] = schema::type_name(latest.value().type);
  }
  return paging.json(rows, {{"registry", registry.url()}, {"missing", missing}});
}

client::Result<std::string> describe_subject(Call& call) {
  const std::string subject = call.params.required_text("subject");
  const int32_t number = version_param(call.params, "version");
  TRY(call.params.result());
  RegistryLink& link = call.registry();
  TRY(link.check());
  TRY_ASSIGN(const client::SchemaVersion version,
             client::get_version(link.registry(), subject, number));
  auto live =
      client::list_version_numbers(link.registry(), version.subject, client::Deleted::kHide);
  if (!live && live.error().exit != client::ExitCode::kNotFound) return live.error();
  if (!live) live = std::vector<int32_t>();
  // A user may be allowed to read the schemas but not the settings.
  const auto settings =
      client::get_settings(link.registry(), version.subject, client::Inherited::kYes);

  Json json = client::schema_version_json(version);
  json["schema"] = client::readable_text(version);
  for (Json& reference : json["references"]) {
    reference["subject"] = client::referenced_subject(version.subject, reference["subject"]);
  }
  for (const char* key : {"metadata", "ruleSet"}) {
    if (json.contains(key)) json[key] = client::json_text(json[key]);  // keeps the numbers exact
  }
  json["deleted"] = !std::ranges::binary_search(live.value(), version.version);
  json["versions"] = live.value();
  json["compatibility"] = settings.has_value() ? settings.value().level() : "";
  json["mode"] = settings.has_value() ? settings.value().mode : "";
  return client::json_text(json);
}

client::Result<std::string> compare_schemas(Call& call) {
  const std::string subject = call.params.required_text("subject");
  const int32_t from = version_param(call.params, "from");
  const int32_t to = version_param(call.params, "to");
  TRY(call.params.result());
  RegistryLink& link = call.registry();
  TRY(link.check());
  TRY_ASSIGN(const auto older, client::get_version(link.registry(), subject, from));
  TRY_ASSIGN(const auto newer, client::get_version(link.registry(), subject, to));
  TRY_ASSIGN(const auto changes,
             client::compare_versions(older, newer, client::versions_of(link.registry())));
  return client::json_text(client::changes_json(changes));
}

client::Result<std::string> describe_topic_schemas(Call& call) {
  const std::string topic = call.params.required_text("topic");
  TRY(call.params.result());
  RegistryLink& link = call.registry();
  Json json{{"has_registry", link.check().has_value()}, {"key", nullptr}, {"value", nullptr}};
  if (const auto linked = link.check(); !linked) {
    if (!client::is_no_registry(linked.error())) return linked.error();
    return client::json_text(json);
  }
  link.topics().forget();
  for (const auto part : {client::RecordPart::kKey, client::RecordPart::kValue}) {
    TRY_ASSIGN(const auto latest, link.topics().latest(topic, part));
    if (const std::optional<client::SchemaVersion>& version = latest) {
      json[client::part_name(part)] = {{"subject", version->subject},
                                       {"version", version->version},
                                       {"type", schema::type_name(version->type)}};
    }
  }
  return client::json_text(json);
}

}  // namespace barnabas::console
