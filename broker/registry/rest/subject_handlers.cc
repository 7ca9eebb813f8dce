// The endpoints under /subjects and /compatibility.

#include <absl/strings/str_join.h>

#include <set>

#include "broker/registry/decide/compatibility.h"
#include "broker/registry/decide/deletion.h"
#include "broker/registry/decide/lookup.h"
#include "broker/registry/decide/register.h"
#include "broker/registry/rest/responses.h"
#include "common/status.h"
#include "common/utf8.h"

namespace barnabas::registry {
namespace {

Reply reply_with_version(const Environment& env, const Arguments& arguments, Found found) {
  ASSIGN_OR_RETURN(const Version* version, std::move(found));
  ASSIGN_OR_RETURN(const Definition definition, formatted(env, arguments, *version));
  return reply(version_json(*version, definition));
}

Found version_in_path(const Environment& env, const Operation& operation) {
  return find_version(env, operation.subject, *operation.arguments.version,
                      operation.arguments.deleted);
}

}  // namespace

Reply handle_list_subjects(const Environment& env, const Operation& operation) {
  const Arguments& arguments = operation.arguments;
  Listing listing(env, arguments.page);
  env.store.for_each_subject(
      arguments.subject_prefix, [&](const std::string& subject, const Versions&) {
        if (is_selected(arguments, env.store.latest_live(subject) == nullptr) &&
            env.is_visible(subject)) {
          listing.add_string(subject);
        }
      });
  return listing.finish();
}

Reply handle_lookup(const Environment& env, const Operation& operation) {
  const Arguments& arguments = operation.arguments;
  return reply_with_version(
      env, arguments, find_schema(env, operation.subject, arguments.submission, arguments.deleted));
}

Reply handle_delete_subject(const Environment& env, const Operation& operation) {
  ASSIGN_OR_RETURN(auto deleted,
                   delete_subject(env, operation.subject, operation.arguments.permanent));
  return reply(absl::StrCat("[", absl::StrJoin(deleted.result, ","), "]"),
               std::move(deleted.records));
}

Reply handle_get_by_metadata(const Environment& env, const Operation& operation) {
  const Arguments& arguments = operation.arguments;
  return reply_with_version(
      env, arguments,
      find_by_metadata(env, operation.subject, arguments.properties, arguments.deleted));
}

Reply handle_list_versions(const Environment& env, const Operation& operation) {
  const Arguments& arguments = operation.arguments;
  RETURN_IF_ERROR(
      find_own_version(env.store, operation.subject, kLatest, arguments.deleted).status());
  Listing listing(env, arguments.page);
  for (const auto& [number, version] : env.store.versions(operation.subject)) {
    if (is_selected(arguments, version.is_deleted())) listing.add_number(number);
  }
  return listing.finish();
}

Reply handle_register(const Environment& env, const Operation& operation) {
  const Submission& sent = operation.arguments.submission;
  ASSIGN_OR_RETURN(auto registered, register_schema(env, operation.subject, sent));
  const Definition& stored = registered.result.definition;
  JsonObject out = coordinates_of(registered.result);
  // Clients cache a returned schema in place of their own, and Python's Protobuf deserializer then
  // takes the text for a descriptor. So it is returned only if the registry has added to it.
  if (sent.text.empty() ||
      stored.contract != Contract{sent.metadata.value_or(""), sent.rule_set.value_or("")}) {
    add_definition(out, stored);
  } else {
    out.string("guid", stored.guid);
  }
  return reply(out.text(), std::move(registered.records));
}

Reply handle_get_version(const Environment& env, const Operation& operation) {
  return reply_with_version(env, operation.arguments, version_in_path(env, operation));
}

Reply handle_get_version_text(const Environment& env, const Operation& operation) {
  ASSIGN_OR_RETURN(const Version* version, version_in_path(env, operation));
  ASSIGN_OR_RETURN(const Definition definition, formatted(env, operation.arguments, *version));
  return reply(*definition.text);
}

Reply handle_delete_version(const Environment& env, const Operation& operation) {
  const Arguments& arguments = operation.arguments;
  ASSIGN_OR_RETURN(auto deleted,
                   delete_version(env, operation.subject, *arguments.version, arguments.permanent));
  return reply(std::to_string(deleted.result), std::move(deleted.records));
}

Reply handle_list_referrers(const Environment& env, const Operation& operation) {
  const int32_t number = *operation.arguments.version;
  ASSIGN_OR_RETURN(const Version* version,
                   find_own_version(env.store, operation.subject, number, number != kLatest));
  std::set<int32_t> ids;
  for (const Version* referrer : env.store.referrers(version->subject, version->number)) {
    if (!referrer->is_deleted() && env.is_visible(referrer->subject)) ids.insert(referrer->id);
  }
  Listing listing(env, operation.arguments.page);
  for (const int32_t id : ids) listing.add_number(id);
  return listing.finish();
}

Reply handle_test_compatibility(const Environment& env, const Operation& operation) {
  const Arguments& arguments = operation.arguments;
  Incompatibilities found =
      test_compatibility(env, operation.subject, arguments.version, arguments.submission);
  if (!found.ok() && arguments.verbose && error_of(found.status()) == Error::kInvalidSchema) {
    found = std::vector{std::string(found.status().message())};
  }
  RETURN_IF_ERROR(found.status());
  JsonObject out;
  out.boolean("is_compatible", found->empty());
  // Java takes a verbose response without messages as compatible, so every break has one.
  if (arguments.verbose) {
    Listing listing(env, {});
    for (const std::string& message : *found) listing.add_string(readable_utf8(message));
    ASSIGN_OR_RETURN(const auto messages, listing.finish());
    out.raw("messages", messages.result);
  }
  return reply(out.text());
}

}  // namespace barnabas::registry
