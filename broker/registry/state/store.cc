#include "broker/registry/state/store.h"

#include <algorithm>
#include <limits>

#include "broker/registry/state/names.h"
#include "common/probe.h"
#include "common/status.h"

namespace barnabas::registry {
namespace {

using DeletedBy = Version::DeletedBy;

template <class Map, class Name>
const typename Map::mapped_type* find_entry(const Map& map, const Name& name) {
  const auto found = map.find(name);
  return found == map.end() ? nullptr : &found->second;
}

template <class Map, class Name>
const typename Map::mapped_type& entry_or_empty(const Map& map, const Name& name) {
  static const typename Map::mapped_type kEmpty;
  const auto* found = find_entry(map, name);
  return found == nullptr ? kEmpty : *found;
}

// Returns whether it was the last member, and so the set is gone.
template <class Map, class Name, class Member>
bool erase_member(Map& sets, const Name& name, const Member& member) {
  const auto found = sets.find(name);
  if (found == sets.end()) return false;
  found->second.erase(member);
  if (!found->second.empty()) return false;
  sets.erase(found);
  return true;
}

std::pair<std::string, int32_t> target_of(const Version& from, const SchemaReference& reference) {
  return {qualify(context_of(from.subject), reference.subject), reference.version};
}

// Near the largest id, each copy leaves its source half of the remaining ids.
int32_t after_gap(const ContextState& context) {
  const int64_t room = int64_t{std::numeric_limits<int32_t>::max()} - context.highest_id;
  const int64_t widest = room - (room >> std::min(context.ended_copies, 31));
  return static_cast<int32_t>(context.highest_id + std::min(context.unrecorded_gap, widest));
}

absl::Status unreadable(const char* part, std::string_view key, const absl::Status& cause) {
  return absl::DataLossError(absl::StrCat("cannot read the ", part, " of the record with the key ",
                                          quote(key), ": ", cause.message()));
}

}  // namespace

absl::Status Store::replay(std::string_view key_bytes, std::optional<std::string_view> bytes) {
  const absl::StatusOr<Key> key = decode_key(key_bytes);
  if (!key.ok()) return unreadable("key", key_bytes, key.status());
  if (key->type == KeyType::kOther) return absl::OkStatus();
  if (!bytes) {
    erase_member(spellings_, *key, std::string(key_bytes));
    apply_tombstone(*key);
    return absl::OkStatus();
  }
  absl::StatusOr<Value> value = decode_value(key->type, *bytes);
  if (!value.ok()) return unreadable("value", key_bytes, value.status());
  spellings_[*key].emplace(key_bytes);
  apply(*key, *std::move(value));
  return absl::OkStatus();
}

void Store::end_copy(int64_t timestamp_ms) {
  INJECTED_BUG("registry: ids continue after a copy", return);
  constexpr int64_t kSteps = 1000;
  const int64_t gap = kIdGap + std::max<int64_t>(timestamp_ms, 0) % kSteps * (kIdGap / kSteps);
  // Either side may add a context.
  contexts_.try_emplace(kGlobalContext);
  for (auto& [name, context] : contexts_) {
    ++context.ended_copies;
    context.unrecorded_gap += gap;
  }
}

int32_t Store::last_id(std::string_view name) const {
  return std::max(after_gap(context(name)), after_gap(context(kGlobalContext)));
}

bool Store::has_unrecorded_gap() const { return context(kGlobalContext).unrecorded_gap > 0; }

void Store::apply(const Key& key, Value value) {
  switch (key.type) {
    case KeyType::kSchema:
      return add_version(key, std::get<SchemaValue>(std::move(value)));
    case KeyType::kConfig:
      remove_config(key.subject);
      bytes_ += key.subject.size() + std::get<Config>(value).bytes();
      configs_[key.subject] = std::get<Config>(std::move(value));
      return;
    case KeyType::kMode:
      modes_[key.subject] = std::get<Mode>(value);
      return;
    case KeyType::kDeleteSubject:
      return delete_up_to(key.subject, std::get<int32_t>(value));
    case KeyType::kClearSubject:
      return clear_deleted(key.subject);
    case KeyType::kContext:
      contexts_[std::string(context_of(key.subject))].is_declared = true;
      return;
    case KeyType::kHighestId: {
      ContextState& context = contexts_[std::string(context_of(key.subject))];
      context.recorded_highest_id = std::get<int32_t>(value);
      context.ended_copies = 0;
      context.unrecorded_gap = 0;
      context.highest_id = std::max(context.highest_id, context.recorded_highest_id);
      return;
    }
    case KeyType::kOther:
      return;
  }
}

void Store::apply_tombstone(const Key& key) {
  const auto context = contexts_.find(context_of(key.subject));
  switch (key.type) {
    case KeyType::kSchema:
      return remove_version(key.subject, key.version);
    case KeyType::kConfig:
      return remove_config(key.subject);
    case KeyType::kMode:
      modes_.erase(key.subject);
      return;
    case KeyType::kDeleteSubject:
      return delete_up_to(key.subject, std::numeric_limits<int32_t>::min());
    case KeyType::kContext:
      if (context != contexts_.end()) context->second.is_declared = false;
      return;
    case KeyType::kHighestId:
      if (context != contexts_.end()) context->second.recorded_highest_id = 0;
      return;
    case KeyType::kClearSubject:
    case KeyType::kOther:
      return;
  }
}

void Store::add_version(const Key& key, SchemaValue value) {
  remove_version(key.subject, key.version);
  Version& version = subjects_[key.subject][key.version];
  version = {key.subject, key.version, value.id, std::move(value.definition),
             value.deleted ? DeletedBy::kOwnRecord : DeletedBy::kNothing};
  Definition& definition = version.definition;

  VersionSet& same_text = by_text_[*definition.text];
  if (same_text.empty()) {
    bytes_ += definition.text->size();
  } else {
    definition.text = (*same_text.begin())->definition.text;
  }
  same_text.insert(&version);
  by_guid_[definition.guid].insert(&version);
  for (const SchemaReference& reference : definition.references) {
    referrers_[target_of(version, reference)].insert(&version);
  }
  ContextState& context = contexts_[std::string(context_of(key.subject))];
  context.ids[version.id].insert(&version);
  context.highest_id = std::max(context.highest_id, version.id);
  bytes_ += key.subject.size() + definition.extra_bytes();
  ++version_count_;
}

void Store::remove_version(const std::string& subject, int32_t number) {
  const Version* version = find(subject, number);
  if (version == nullptr) return;
  const Definition& definition = version->definition;
  if (erase_member(by_text_, *definition.text, version)) bytes_ -= definition.text->size();
  erase_member(by_guid_, definition.guid, version);
  for (const SchemaReference& reference : definition.references) {
    erase_member(referrers_, target_of(*version, reference), version);
  }
  erase_member(contexts_.find(context_of(subject))->second.ids, version->id, version);
  bytes_ -= subject.size() + definition.extra_bytes();
  --version_count_;
  erase_member(subjects_, subject, number);
}

void Store::delete_up_to(const std::string& subject, int32_t last) {
  const auto found = subjects_.find(subject);
  if (found == subjects_.end()) return;
  for (auto& [number, version] : found->second) {
    if (version.deleted_by == DeletedBy::kOwnRecord) continue;
    if (number <= last) {
      version.deleted_by = DeletedBy::kSubjectRecord;
    } else if (version.is_deleted()) {
      version.deleted_by = DeletedBy::kSupersededRecord;
    }
  }
}

void Store::clear_deleted(const std::string& scope) {
  std::vector<std::pair<std::string, int32_t>> cleared;
  for_each_subject(scope, [&](const std::string& subject, const Versions& versions) {
    if (subject != scope && !is_context(scope)) return;
    for (const auto& [number, version] : versions) {
      if (version.is_deleted()) cleared.emplace_back(subject, number);
    }
  });
  for (const auto& [subject, number] : cleared) remove_version(subject, number);
}

void Store::remove_config(const std::string& subject) {
  if (const Config* old = config(subject)) bytes_ -= subject.size() + old->bytes();
  configs_.erase(subject);
}

bool Store::holds(const Key& key) const {
  switch (key.type) {
    case KeyType::kSchema:
      return find(key.subject, key.version) != nullptr;
    case KeyType::kConfig:
      return configs_.contains(key.subject);
    case KeyType::kMode:
      return modes_.contains(key.subject);
    case KeyType::kContext:
      return context(context_of(key.subject)).is_declared;
    default:
      return true;
  }
}

Records Store::repairs() const {
  Records records;
  for (const auto& [name, context] : contexts_) {
    if (name == kGlobalContext) continue;
    if (context.unrecorded_gap > 0 || (context.highest_id > context.recorded_highest_id &&
                                       !context.ids.contains(context.highest_id))) {
      records.push_back(highest_id_record(name, after_gap(context)));
    }
  }
  // The last one, so that it stands for all.
  if (has_unrecorded_gap()) {
    records.push_back(highest_id_record(kGlobalContext, last_id(kGlobalContext)));
  }
  for (const auto& [subject, versions] : subjects_) {
    for (const auto& [number, version] : versions) {
      if (version.deleted_by != DeletedBy::kSupersededRecord) continue;
      records.push_back(version.soft_deletion());
    }
  }
  for (const auto& [key, spellings] : spellings_) {
    if (!holds(key)) add_tombstones(key, records);
  }
  return records;
}

void Store::add_tombstones(const Key& key, Records& records) const {
  for (const std::string& bytes : entry_or_empty(spellings_, key)) {
    records.push_back({bytes, std::nullopt});
  }
}

const Versions& Store::versions(std::string_view subject) const {
  return entry_or_empty(subjects_, subject);
}

const Version* Store::find(std::string_view subject, int32_t number) const {
  return find_entry(versions(subject), number);
}

const Version* Store::latest_live(std::string_view subject) const {
  const Versions& all = versions(subject);
  for (auto at = all.rbegin(); at != all.rend(); ++at) {
    if (!at->second.is_deleted()) return &at->second;
  }
  return nullptr;
}

void Store::for_each_subject(
    std::string_view prefix,
    absl::FunctionRef<void(const std::string&, const Versions&)> visit) const {
  if (prefix.starts_with(kAnyContext)) {
    prefix.remove_prefix(kAnyContext.size());
    for (const auto& [subject, versions] : subjects_) {
      if (local_name(subject).starts_with(prefix)) visit(subject, versions);
    }
    return;
  }
  for (auto at = subjects_.lower_bound(prefix);
       at != subjects_.end() && at->first.starts_with(prefix); ++at) {
    if (context_of(at->first) == context_of(prefix)) visit(at->first, at->second);
  }
}

const VersionSet& Store::with_id(std::string_view name, int32_t id) const {
  return entry_or_empty(context(name).ids, id);
}

const VersionSet& Store::with_guid(std::string_view guid) const {
  return entry_or_empty(by_guid_, guid);
}

const VersionSet& Store::with_text(std::string_view text) const {
  return entry_or_empty(by_text_, text);
}

const VersionSet& Store::referrers(const std::string& subject, int32_t number) const {
  return entry_or_empty(referrers_, std::pair(subject, number));
}

const Config* Store::config(std::string_view subject) const {
  return find_entry(configs_, subject);
}

const Mode* Store::mode(std::string_view subject) const { return find_entry(modes_, subject); }

const ContextState& Store::context(std::string_view name) const {
  return entry_or_empty(contexts_, name);
}

Store::Totals Store::totals() const {
  return {subjects_.size(), version_count_, configs_.size() + modes_.size(), bytes_};
}

}  // namespace barnabas::registry
