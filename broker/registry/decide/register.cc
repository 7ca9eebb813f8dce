#include "broker/registry/decide/register.h"

#include <absl/strings/str_join.h>

#include <limits>

#include "broker/registry/decide/checks.h"
#include "broker/registry/decide/compatibility.h"
#include "broker/registry/decide/configure.h"
#include "broker/registry/state/names.h"
#include "common/status.h"

namespace barnabas::registry {
namespace {

constexpr int32_t kLastNumber = std::numeric_limits<int32_t>::max();
// A metadata property that follows the version's number. "0" asks for the next one.
constexpr char kVersionProperty[] = "confluent:version";

absl::StatusOr<int32_t> next_number(const Store& store, const std::string& subject) {
  const Versions& versions = store.versions(subject);
  int32_t number = versions.empty() ? 0 : std::max(0, versions.rbegin()->first);
  // A soft-deleted schema may refer to a permanently deleted version. Using that number again would
  // change the meaning of the referrer's id.
  do {
    if (number == kLastNumber) return over_limit("for a version number", kLastNumber);
  } while (!store.referrers(subject, ++number).empty());
  return number;
}

absl::Status stamp_version(const Candidate& candidate, int32_t number, Contract& contract) {
  if (!properties_of(contract.metadata).contains(kVersionProperty)) return absl::OkStatus();
  const std::string next = std::to_string(number);
  const std::string asked = properties_of(candidate.sent.contract.metadata)[kVersionProperty];
  if (!asked.empty() && asked != "0" && asked != next) {
    return invalid_schema(kVersionProperty, " is ", quote(asked), ", but the next version is ",
                          next);
  }
  const std::string property = JsonObject().string(kVersionProperty, next).text();
  contract.metadata = overlay(contract.metadata, JsonObject().raw("properties", property).text());
  return absl::OkStatus();
}

// A version whose id a new version of `subject` with this content can share, or nullptr.
const Version* find_id_holder(const Store& store, const std::string& subject,
                              const Definition& definition) {
  const std::string_view context = context_of(subject);
  const Version* holder = nullptr;
  for (const Version* version : store.with_text(*definition.text)) {
    if (context_of(version->subject) != context || (holder && version->subject != subject))
      continue;
    if (version->definition.has_content_of(definition) &&
        (*store.with_id(context, version->id).begin())->definition.has_content_of(definition)) {
      holder = version;
    }
  }
  return holder;
}

// MD5 has known collisions, and the GUID ignores the type. Records that carry a GUID must still
// find their own schema.
absl::Status check_guid_is_free(const Store& store, const Definition& definition) {
  const VersionSet& holders = store.with_guid(definition.guid);
  if (holders.empty() || (*holders.begin())->definition.has_content_of(definition)) {
    return absl::OkStatus();
  }
  return refuse(Error::kNotPermitted, "The GUID ", definition.guid, " belongs to another schema");
}

absl::Status check_room(const Environment& env, const Version& version) {
  const Store& store = env.store;
  const Limits& limits = env.limits;
  const Store::Totals totals = store.totals();
  const size_t siblings = store.versions(version.subject).size();
  if (siblings == 0)
    RETURN_IF_ERROR(check_capacity("subjects", totals.subjects + 1, limits.subjects));
  if (!store.contexts().contains(context_of(version.subject))) {
    RETURN_IF_ERROR(check_capacity("contexts", store.contexts().size() + 1, limits.contexts));
  }
  RETURN_IF_ERROR(
      check_capacity("versions in a subject", siblings + 1, limits.versions_per_subject));
  RETURN_IF_ERROR(check_capacity("versions in the registry", totals.versions + 1, limits.versions));
  const std::string& text = *version.definition.text;
  return check_total_bytes(env, version.subject.size() + version.definition.extra_bytes() +
                                    (store.with_text(text).empty() ? text.size() : 0));
}

absl::StatusOr<Decision<Version>> store_version(const Environment& env, Version version) {
  if (is_context(version.subject)) {
    return refuse(Error::kInvalidSubject, "Invalid subject: the name is empty");
  }
  RETURN_IF_ERROR(check_name(env, version.subject));
  if (env.store.find(version.subject, version.number) == nullptr) {
    RETURN_IF_ERROR(check_room(env, version));
  }
  Records records;
  const std::string_view context = context_of(version.subject);
  if (context != kDefaultContext && !env.store.context(context).is_declared) {
    records.push_back(context_record(context));
  }
  records.push_back(
      schema_record(version.subject, version.number, {version.id, version.definition}));
  RETURN_IF_ERROR(check_batch(env.limits, records));
  return Decision<Version>{std::move(version), std::move(records)};
}

absl::StatusOr<Decision<Version>> import_version(const Environment& env, Loader& loader,
                                                 const Candidate& candidate,
                                                 const Submission& submission) {
  const Store& store = env.store;
  Version version{candidate.subject, 0, *submission.id, candidate.definition};
  Definition& definition = version.definition;
  definition.contract = candidate.sent.contract;

  const VersionSet& holders = store.with_id(context_of(version.subject), version.id);
  if (holders.empty()) {
    // Records may carry the source's GUID, which depends on how the source printed the text.
    definition.guid = submission.guid.empty() ? compute_guid(definition) : submission.guid;
    RETURN_IF_ERROR(check_guid_is_free(store, definition));
  } else if (is_reprint(loader, **holders.begin(), definition)) {
    definition = (*holders.begin())->definition;
  } else {
    return refuse(Error::kNotPermitted, "The id ", version.id, " belongs to another schema");
  }

  for (const auto& [number, known] : store.versions(version.subject)) {
    if (known.id == version.id && !known.is_deleted() &&
        number == submission.version.value_or(number)) {
      return Decision<Version>{known};
    }
  }
  if (submission.version) {
    version.number = *submission.version;
  } else {
    ASSIGN_OR_RETURN(version.number, next_number(store, version.subject));
  }
  const Version* taken = store.find(version.subject, version.number);
  if (taken != nullptr && taken->id != version.id) {
    return refuse(Error::kNotPermitted, "Cannot import over ", describe(*taken), ", which has id ",
                  taken->id, ": delete it permanently first");
  }
  return store_version(env, std::move(version));
}

absl::StatusOr<Decision<Version>> add_next_version(const Environment& env, Loader& loader,
                                                   const Candidate& candidate) {
  const Store& store = env.store;
  ASSIGN_OR_RETURN(const Parsed parsed, parse_as_new(env, loader, candidate));
  ASSIGN_OR_RETURN(const auto breaks, find_incompatibilities(env, loader, candidate, parsed));
  if (!breaks.empty()) {
    return refuse(Error::kIncompatible,
                  "Schema being registered is incompatible with an earlier schema of ",
                  quote(candidate.subject), " at level ", candidate.config.level().name, ": ",
                  absl::StrJoin(breaks, "; "));
  }

  Version version{candidate.subject, 0, 0, candidate.definition};
  ASSIGN_OR_RETURN(version.number, next_number(store, version.subject));
  RETURN_IF_ERROR(stamp_version(candidate, version.number, version.definition.contract));
  // A soft-deleted version may have this content in another registry's printing.
  const Version* deleted = find_candidate(env, loader, candidate, true);
  if (deleted != nullptr && deleted->definition.contract == version.definition.contract) {
    version.definition = deleted->definition;
  }
  if (const Version* holder = find_id_holder(store, version.subject, version.definition)) {
    version.id = holder->id;
    version.definition = holder->definition;
  } else {
    const int32_t highest = store.last_id(context_of(version.subject));
    if (highest == kLastNumber) return over_limit("for an id", kLastNumber);
    version.id = highest + 1;
    version.definition.guid = compute_guid(version.definition);
    RETURN_IF_ERROR(check_guid_is_free(store, version.definition));
  }
  return store_version(env, std::move(version));
}

}  // namespace

absl::StatusOr<Decision<Version>> register_schema(const Environment& env,
                                                  const std::string& subject,
                                                  const Submission& submission) {
  Loader loader(env);
  ASSIGN_OR_RETURN(const Candidate candidate, make_candidate(env, loader, subject, submission));
  const bool is_importing = effective_mode(env.store, subject) == Mode::kImport;
  if (is_importing && submission.id) return import_version(env, loader, candidate, submission);
  if (submission.is_unchecked) {
    return refuse(Error::kNotPermitted, "unchecked=true needs IMPORT mode and an id");
  }

  // Some clients send 0 for no id.
  const int32_t id = submission.id.value_or(0);
  const Version* known = find_candidate(env, loader, candidate, false);
  if (known != nullptr && (id == 0 || id == known->id) &&
      known->number == submission.version.value_or(known->number)) {
    return Decision<Version>{*known};
  }
  RETURN_IF_ERROR(check_not_read_only(env.store, subject));
  if (is_importing) {
    return refuse(Error::kNotPermitted, "Subject ", quote(subject),
                  " is in IMPORT mode, so a new version needs an id");
  }
  if (id != 0 || submission.version) {
    return refuse(Error::kNotPermitted, "Subject ", quote(subject),
                  " is not in IMPORT mode, so the registry chooses the id and the version");
  }
  return add_next_version(env, loader, candidate);
}

}  // namespace barnabas::registry
