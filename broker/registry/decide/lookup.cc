#include "broker/registry/decide/lookup.h"

#include <algorithm>
#include <limits>

#include "broker/registry/state/names.h"
#include "common/status.h"

namespace barnabas::registry {
namespace {

bool has_versions(const Store& store, const std::string& subject, bool with_deleted) {
  return with_deleted ? !store.versions(subject).empty() : store.latest_live(subject) != nullptr;
}

absl::Status unknown_schema(const std::string& subject) {
  return refuse(Error::kUnknownSchema, "Schema not found in subject ", quote(subject));
}

Found in_any_context(const Environment& env, const std::string& subject,
                     absl::FunctionRef<Found(const std::string&)> find) {
  Found own = find(subject);
  if (own.ok() || is_context(subject) || context_of(subject) != kDefaultContext) return own;
  const Error error = error_of(own.status());
  if (error < Error::kUnknownSubject || error > Error::kUnknownSchema) return own;
  for (const auto& [context, state] : env.store.contexts()) {
    const std::string other = qualify(context, subject);
    if (other == subject || env.store.versions(other).empty() || !env.is_visible(other)) continue;
    Found found = find(other);
    if (found.ok() || error_of(found.status()) == Error::kOverLimit) return found;
  }
  return own;
}

Found first_if_visible(const Environment& env, const VersionSet& versions,
                       const std::string& name) {
  if (versions.empty()) return refuse(Error::kUnknownSchema, "Schema ", name, " not found");
  for (const Version* version : versions) {
    if (env.is_visible(version->subject)) return *versions.begin();
  }
  return refuse(Error::kForbidden, "Not authorized to read a subject of schema ", name);
}

}  // namespace

Found find_own_version(const Store& store, const std::string& subject, int32_t number,
                       bool with_deleted) {
  if (!has_versions(store, subject, with_deleted)) return unknown_subject(subject);
  if (number == kLatest) {
    return with_deleted ? &store.versions(subject).rbegin()->second : store.latest_live(subject);
  }
  const Version* version = store.find(subject, number);
  if (version != nullptr && (with_deleted || !version->is_deleted())) return version;
  return refuse(Error::kUnknownVersion, "Version ", number, " not found in subject ",
                quote(subject));
}

Found find_version(const Environment& env, const std::string& subject, int32_t number,
                   bool with_deleted) {
  return in_any_context(env, subject, [&](const std::string& name) {
    return find_own_version(env.store, name, number, with_deleted);
  });
}

Found find_schema(const Environment& env, const std::string& subject, const Submission& submission,
                  bool with_deleted) {
  Loader loader(env);
  return in_any_context(env, subject, [&](const std::string& name) -> Found {
    if (!has_versions(env.store, name, with_deleted)) return unknown_subject(name);
    ASSIGN_OR_RETURN(const Candidate candidate, make_candidate(env, loader, name, submission));
    if (const Version* found = find_candidate(env, loader, candidate, with_deleted)) return found;
    // A cancelled search does not show that the schema is absent.
    return env.is_cancelled() ? timed_out() : unknown_schema(name);
  });
}

Found find_by_metadata(const Environment& env, const std::string& subject, const Properties& wanted,
                       bool with_deleted) {
  Loader loader(env);
  return in_any_context(env, subject, [&](const std::string& name) -> Found {
    if (!has_versions(env.store, name, with_deleted)) return unknown_subject(name);
    const Versions& versions = env.store.versions(name);
    for (auto at = versions.rbegin(); at != versions.rend(); ++at) {
      if (at->second.is_deleted() && !with_deleted) continue;
      ASSIGN_OR_RETURN(const Properties properties, loader.properties(at->second.definition));
      if (std::ranges::includes(properties, wanted)) return &at->second;
    }
    return unknown_schema(name);
  });
}

Found find_id(const Environment& env, const std::string& subject, int32_t id) {
  std::string context(context_of(subject));
  if (context == kDefaultContext && !subject.empty()) {
    const Found in_subject = in_any_context(env, subject, [&](const std::string& name) -> Found {
      const VersionSet& versions = env.store.with_id(context_of(name), id);
      const Version first{name, std::numeric_limits<int32_t>::min()};
      const auto found = versions.lower_bound(&first);
      if (found == versions.end() || (*found)->subject != name) return unknown_schema(name);
      return *found;
    });
    if (in_subject.ok()) context = context_of((*in_subject)->subject);
  }
  return first_if_visible(env, env.store.with_id(context, id), std::to_string(id));
}

Found find_guid(const Environment& env, const std::string& guid) {
  return first_if_visible(env, env.store.with_guid(guid), quote(guid));
}

}  // namespace barnabas::registry
