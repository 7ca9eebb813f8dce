// The state of the registry after replaying the records of _schemas. Only replay() changes it, and
// it has no clock, lock or I/O, so all brokers that replay one log have one state. Replay parses no
// schema. Pointers and references into the store are valid until the next replay().
//
// Compacting a log that we wrote does not change the state that it replays to. A foreign
// registry's log gets that property by appending repairs().

#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/status.h>

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <unordered_map>
#include <vector>

#include "broker/registry/state/records.h"

namespace barnabas::registry {

struct Version {
  // The record that soft-deleted it. Compaction may remove one that is superseded.
  enum class DeletedBy { kNothing, kOwnRecord, kSubjectRecord, kSupersededRecord };

  std::string subject;
  int32_t number = 0;
  int32_t id = 0;
  Definition definition = {};
  DeletedBy deleted_by = DeletedBy::kNothing;

  bool is_deleted() const { return deleted_by != DeletedBy::kNothing; }
  Record soft_deletion() const { return schema_record(subject, number, {id, definition, true}); }
};

using Versions = std::map<int32_t, Version>;

struct BySubjectAndNumber {
  bool operator()(const Version* a, const Version* b) const {
    return std::tie(a->subject, a->number) < std::tie(b->subject, b->number);
  }
};
using VersionSet = std::set<const Version*, BySubjectAndNumber>;

struct ContextState {
  int32_t highest_id = 0;           // also of permanently deleted schemas
  int32_t recorded_highest_id = 0;  // in a record of its own
  // The copies that have ended since that record, and the sum of their gaps.
  int32_t ended_copies = 0;
  int64_t unrecorded_gap = 0;
  bool is_declared = false;  // by a CONTEXT record
  std::map<int32_t, VersionSet> ids;

  bool exists() const { return is_declared || !ids.empty(); }
};

// Subjects are qualified names (names.h). Results include soft-deleted versions.
class Store {
 public:
  template <class T>
  using ByName = std::map<std::string, T, std::less<>>;

  // Named limit: the least number of ids that are left to the source of a mirror.
  static constexpr int32_t kIdGap = 1'000'000;

  struct Totals {
    size_t subjects, versions, settings;
    size_t bytes;  // of texts, names, references, metadata, rules and configs
  };

  Store() = default;
  Store(Store&&) = default;  // not copyable: the indexes hold pointers
  Store& operator=(Store&&) = default;

  // Applies the next record; a tombstone has no value. An unreadable record gives DATA_LOSS and
  // changes nothing. Unknown key types and fields are not errors.
  absl::Status replay(std::string_view key, std::optional<std::string_view> value);

  // Applies the marker that ends a mirror's copy. The source may go on giving out ids, so ours
  // continue after a gap (S114). Its time varies the gap, for two copies of one source.
  void end_copy(int64_t timestamp_ms);
  // A new schema's id must be above this one.
  int32_t last_id(std::string_view context) const;
  bool has_unrecorded_gap() const;

  // Records that change no response, but keep compaction from changing any: they save the highest
  // ids, gaps and soft deletions, and remove keys that a foreign registry left without a tombstone.
  // Append them in order, in batches of any size. Takes time linear in the state.
  Records repairs() const;
  // Adds a tombstone for each spelling of `key` that has a value in the log.
  void add_tombstones(const Key& key, Records& records) const;

  const Versions& versions(std::string_view subject) const;
  const Version* find(std::string_view subject, int32_t number) const;
  const Version* latest_live(std::string_view subject) const;
  // In the order of their names. `prefix` is qualified, or starts with kAnyContext.
  void for_each_subject(std::string_view prefix,
                        absl::FunctionRef<void(const std::string&, const Versions&)> visit) const;

  // If a foreign registry gave one id or GUID to different schemas, the first version counts.
  const VersionSet& with_id(std::string_view context, int32_t id) const;
  const VersionSet& with_guid(std::string_view guid) const;
  const VersionSet& with_text(std::string_view text) const;
  // The referenced version need not exist.
  const VersionSet& referrers(const std::string& subject, int32_t number) const;

  // The settings of exactly this subject or context, or nullptr.
  const Config* config(std::string_view subject) const;
  const Mode* mode(std::string_view subject) const;

  // Deleted contexts remain, for their highest id.
  const ByName<ContextState>& contexts() const { return contexts_; }
  const ContextState& context(std::string_view name) const;
  Totals totals() const;

 private:
  void apply(const Key& key, Value value);
  void apply_tombstone(const Key& key);
  bool holds(const Key& key) const;
  void add_version(const Key& key, SchemaValue value);
  void remove_version(const std::string& subject, int32_t number);
  void delete_up_to(const std::string& subject, int32_t last);
  void clear_deleted(const std::string& scope);
  void remove_config(const std::string& subject);

  ByName<Versions> subjects_;
  ByName<ContextState> contexts_;
  ByName<Config> configs_;
  ByName<Mode> modes_;
  ByName<VersionSet> by_guid_;
  std::unordered_map<std::string_view, VersionSet> by_text_;  // a set's versions share its key
  std::map<std::pair<std::string, int32_t>, VersionSet> referrers_;
  // Compaction compares bytes, so a tombstone removes only the records with its own spelling.
  std::map<Key, std::set<std::string>> spellings_;
  size_t version_count_ = 0;
  size_t bytes_ = 0;
};

}  // namespace barnabas::registry
