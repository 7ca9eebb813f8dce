#include "broker/registry/decide/deletion.h"

#include "broker/registry/decide/checks.h"
#include "broker/registry/decide/lookup.h"
#include "broker/registry/state/names.h"
#include "common/status.h"

namespace barnabas::registry {
namespace {

absl::Status check_unreferenced(const Store& store, const Version& version, bool whole_subject) {
  for (const Version* referrer : store.referrers(version.subject, version.number)) {
    if (referrer->is_deleted() || referrer == &version) continue;
    if (whole_subject && referrer->subject == version.subject) continue;
    return refuse(Error::kStillReferenced, "Cannot delete ", describe(version),
                  ": the schema with id ", referrer->id, " refers to it");
  }
  return absl::OkStatus();
}

Records permanent_deletion(const Store& store, const std::string& subject,
                           const std::vector<int32_t>& numbers) {
  Records records;
  const ContextState& context = store.context(context_of(subject));
  if (context.recorded_highest_id < context.highest_id) {
    records.push_back(highest_id_record(context_of(subject), context.highest_id));
  }
  for (const int32_t number : numbers) {
    store.add_tombstones({KeyType::kSchema, subject, number}, records);
  }
  // A foreign registry may have stored versions under a context's name. Its settings stay.
  if (numbers.size() == store.versions(subject).size() && !is_context(subject)) {
    for (const KeyType type : {KeyType::kDeleteSubject, KeyType::kConfig, KeyType::kMode}) {
      store.add_tombstones({type, subject}, records);
    }
  }
  return records;
}

}  // namespace

absl::StatusOr<Decision<int32_t>> delete_version(const Environment& env, const std::string& subject,
                                                 int32_t number, bool permanent) {
  const Store& store = env.store;
  ASSIGN_OR_RETURN(const Version* version,
                   find_own_version(store, subject, number, permanent || number != kLatest));
  RETURN_IF_ERROR(check_not_read_only(store, subject));
  if (permanent && !version->is_deleted()) {
    return refuse(Error::kVersionNotSoftDeleted, "Soft-delete ", describe(*version),
                  " before deleting it permanently");
  }
  if (!permanent && version->is_deleted()) {
    return refuse(Error::kVersionSoftDeleted, "Already soft-deleted: ", describe(*version),
                  ". Pass permanent=true to remove it");
  }
  RETURN_IF_ERROR(check_unreferenced(store, *version, false));
  Records records = permanent ? permanent_deletion(store, subject, {version->number})
                              : Records{version->soft_deletion()};
  RETURN_IF_ERROR(check_batch(env.limits, records));
  return Decision<int32_t>{version->number, std::move(records)};
}

absl::StatusOr<Decision<std::vector<int32_t>>> delete_subject(const Environment& env,
                                                              const std::string& subject,
                                                              bool permanent) {
  const Store& store = env.store;
  const Versions& versions = store.versions(subject);
  if (versions.empty()) return unknown_subject(subject);
  RETURN_IF_ERROR(check_not_read_only(store, subject));
  const bool is_live = store.latest_live(subject) != nullptr;
  if (permanent && is_live) {
    return refuse(Error::kSubjectNotSoftDeleted, "Soft-delete subject ", quote(subject),
                  " before deleting it permanently");
  }
  if (!permanent && !is_live) {
    return refuse(Error::kSubjectSoftDeleted, "Already soft-deleted: subject ", quote(subject),
                  ". Pass permanent=true to remove it");
  }
  std::vector<int32_t> numbers;
  for (const auto& [number, version] : versions) {
    if (version.is_deleted() != permanent) continue;
    RETURN_IF_ERROR(check_unreferenced(store, version, true));
    numbers.push_back(number);
  }
  // A soft deletion covers the deleted versions too: compaction drops the subject's earlier one.
  Records records = permanent ? permanent_deletion(store, subject, numbers)
                              : Records{delete_subject_record(subject, versions.rbegin()->first)};
  RETURN_IF_ERROR(check_batch(env.limits, records));
  return Decision<std::vector<int32_t>>{std::move(numbers), std::move(records)};
}

absl::StatusOr<Records> delete_context(const Environment& env, const std::string& name) {
  if (name.empty()) return refuse(Error::kNotPermitted, "Cannot delete the default context");
  RETURN_IF_ERROR(check_not_read_only(env.store, name));
  if (!env.store.context(context_of(name)).ids.empty()) {
    return refuse(Error::kContextNotEmpty, "Context ", quote(context_of(name)),
                  " is not empty: delete its subjects permanently first");
  }
  Records records;
  env.store.add_tombstones({KeyType::kContext, name}, records);
  RETURN_IF_ERROR(check_batch(env.limits, records));
  return records;
}

}  // namespace barnabas::registry
