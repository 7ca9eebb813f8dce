// The endpoints under /schemas. Their responses name only visible subjects.

#include <set>

#include "broker/registry/decide/lookup.h"
#include "broker/registry/rest/responses.h"
#include "broker/registry/state/names.h"
#include "common/status.h"
#include "schema/formats/formats.h"

namespace barnabas::registry {
namespace {

Reply reply_with_schema(const Environment& env, const Arguments& arguments, Found found) {
  ASSIGN_OR_RETURN(const Version* version, std::move(found));
  ASSIGN_OR_RETURN(const Definition definition, formatted(env, arguments, *version));
  JsonObject out;
  if (arguments.with_highest_id) {
    out.number("maxId", env.store.context(context_of(version->subject)).highest_id);
  }
  return reply(add_definition(out, definition).text());
}

absl::StatusOr<std::vector<const Version*>> versions_of_id(const Environment& env,
                                                           const Operation& operation) {
  ASSIGN_OR_RETURN(const Version* first, find_id(env, operation.subject, operation.arguments.id));
  std::vector<const Version*> versions;
  for (const Version* version : env.store.with_id(context_of(first->subject), first->id)) {
    if (is_selected(operation.arguments, version->is_deleted()) &&
        env.is_visible(version->subject)) {
      versions.push_back(version);
    }
  }
  return versions;
}

}  // namespace

Reply handle_list_types(const Environment& env, const Operation&) {
  Listing listing(env, {});
  for (const auto type : schema::kSchemaTypes) listing.add_string(schema::type_name(type));
  return listing.finish();
}

Reply handle_list_schemas(const Environment& env, const Operation& operation) {
  const Arguments& arguments = operation.arguments;
  Listing listing(env, arguments.page);
  env.store.for_each_subject(
      arguments.subject_prefix, [&](const std::string& subject, const Versions& versions) {
        if (!env.is_visible(subject)) return;
        std::vector<const Version*> selected;
        for (const auto& [number, version] : versions) {
          if (!is_selected(arguments, version.is_deleted())) continue;
          if (arguments.latest_only) selected.clear();
          selected.push_back(&version);
        }
        for (const Version* version : selected) {
          listing.add([&] { return version_json(*version, version->definition); });
        }
      });
  return listing.finish();
}

Reply handle_get_id(const Environment& env, const Operation& operation) {
  return reply_with_schema(env, operation.arguments,
                           find_id(env, operation.subject, operation.arguments.id));
}

Reply handle_get_id_text(const Environment& env, const Operation& operation) {
  ASSIGN_OR_RETURN(const Version* version, find_id(env, operation.subject, operation.arguments.id));
  ASSIGN_OR_RETURN(const Definition definition, formatted(env, operation.arguments, *version));
  return reply(*definition.text);
}

Reply handle_list_id_subjects(const Environment& env, const Operation& operation) {
  ASSIGN_OR_RETURN(const auto versions, versions_of_id(env, operation));
  Listing listing(env, operation.arguments.page);
  for (size_t i = 0; i < versions.size(); ++i) {
    const std::string& subject = versions[i]->subject;
    if (i == 0 || subject != versions[i - 1]->subject) listing.add_string(subject);
  }
  return listing.finish();
}

Reply handle_list_id_versions(const Environment& env, const Operation& operation) {
  ASSIGN_OR_RETURN(const auto versions, versions_of_id(env, operation));
  Listing listing(env, operation.arguments.page);
  for (const Version* version : versions) {
    listing.add([&] {
      return JsonObject()
          .string("subject", version->subject)
          .number("version", version->number)
          .text();
    });
  }
  return listing.finish();
}

Reply handle_get_guid(const Environment& env, const Operation& operation) {
  return reply_with_schema(env, operation.arguments, find_guid(env, operation.arguments.guid));
}

Reply handle_list_guid_ids(const Environment& env, const Operation& operation) {
  RETURN_IF_ERROR(find_guid(env, operation.arguments.guid).status());
  std::set<std::pair<std::string_view, int32_t>> ids;
  for (const Version* version : env.store.with_guid(operation.arguments.guid)) {
    if (env.is_visible(version->subject)) ids.emplace(context_of(version->subject), version->id);
  }
  Listing listing(env, operation.arguments.page);
  for (const auto& id : ids) {
    listing.add(
        [&] { return JsonObject().string("context", id.first).number("id", id.second).text(); });
  }
  return listing.finish();
}

}  // namespace barnabas::registry
