// All groups of a shard, and the state that they share: timers, uncommitted appends and counters.
//
// A group stays in the table while it has a record in the log, an uncommitted append or a waiting
// member. So the callback of a group's append may keep a pointer to the group.

#pragma once

#include <absl/container/btree_map.h>
#include <absl/functional/function_ref.h>

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/coordinator/uncommitted.h"
#include "broker/group/state/commands.h"
#include "broker/group/state/effects.h"
#include "broker/group/state/group.h"
#include "broker/group/state/group_kind.h"
#include "broker/group/state/options.h"
#include "broker/group/state/pending_offsets.h"
#include "broker/group/state/statistics.h"

namespace barnabas::group {

class GroupTable {
 public:
  // Sorted by name, so that iteration is deterministic.
  using Groups = absl::btree_map<std::string, std::unique_ptr<Group>, std::less<>>;

  explicit GroupTable(Options given) : options(given) {}

  Options options;
  Timers timers;
  coordinator::Uncommitted<Effects> uncommitted;
  PendingOffsets pending_offsets;
  Statistics counted;  // only the counters, not the sizes
  std::vector<std::unique_ptr<GroupKind>> kinds;

  const Groups& groups() const { return groups_; }
  // Also returns a group whose deletion is not committed yet. Null: no such group.
  Group* lookup(std::string_view name);
  // For decisions: treats a group as absent once its deletion is appended.
  Group* find(std::string_view name);
  Group& find_or_create(const std::string& name);
  // Unlike find_or_create(), leaves a group deleted if its deletion is appended.
  Group& lookup_or_create(const std::string& name);
  void erase_if_unused(Group& group);
  // True if ListGroups, DescribeGroups and metrics show the group.
  static bool visible(const Group& group);
  void clear();
  // Visits the visible groups of all kinds.
  void each_group(GroupKind::VisitGroup visit) const;
  // True if a group with this id exists and is not classic.
  bool is_modern(std::string_view name);
  // The kind that keeps a group with this id outside the table, or null.
  GroupKind* kind_of(std::string_view name) const;
  // True if a group in the table, or a pending offset, uses this id.
  bool holds(const std::string& name) {
    return find(name) != nullptr || pending_offsets.contains(name);
  }

  // As GroupOffsets::commit(), and keeps the index of groups_with_offsets().
  void commit_offset(Group& group, OffsetChange change, AppendId id);
  // The groups that have a committed offset which is `wanted`, or any uncommitted one. `wanted` is
  // called once for each pair of a topic's name and id.
  using IsWanted = absl::FunctionRef<bool(const std::string& topic, const Uuid& id)>;
  std::set<std::string> groups_with_offsets(IsWanted wanted) const;
  // The groups that have a committed offset under one of the names, or any uncommitted one.
  std::set<std::string> groups_with_offsets_under(const StoredNames& names) const;
  // The names under which these topics have committed or uncommitted offsets.
  StoredNames stored_names(const std::set<Uuid>& topics) const;

  // Responds once `group->last_state_append` is committed, or at once if `group` is null.
  void reply(const Group* group, Token token, Result result, Effects& effects);
  // Restarts the member's session timeout, as a heartbeat does.
  void keep_alive(Member& member, Now now);
  // Records, counts and logs the start of a rebalance, which ends `generation`. A group that is not
  // classic stores the change first, so this waits for the commit of the next append_state().
  void begin_rebalance(Group& group, RebalanceKind kind, std::string text, int32_t generation,
                       Now now, Effects& effects);
  // Counts the end of such a group's rebalance with that commit too.
  void complete_rebalance() { ++unstored_.completed; }

  // Appends at least one batch, and more if the records exceed max_append_bytes. A crash may keep
  // only the first batches. `apply` runs when the last one, whose id is returned, is committed.
  AppendId append_records(
      std::vector<LogRecord> records, Now now, Effects& effects,
      coordinator::Uncommitted<Effects>::Apply apply = [](Now, Effects&) {});
  // Appends records of the group's own state. Every later reply() waits for their commit.
  void append_state(Group& group, std::vector<LogRecord> records, Now now, Effects& effects);
  // Appends changes of a group's offsets, in as many batches as needed. With `whole_group`, the
  // group's own tombstone comes last.
  void append_changes(Group& group, std::vector<OffsetChange> all, bool whole_group, Now now,
                      Effects& effects);
  AppendId append_offsets(Group& group, std::vector<OffsetChange> changes,
                          std::vector<LogRecord> records, bool whole_group, Now now,
                          Effects& effects);

 private:
  struct Rebalances {
    std::vector<RebalanceBegun> begun;
    uint64_t completed = 0;
  };
  void report(Rebalances rebalances, Effects& effects);

  Groups groups_;
  // Topic name and id -> group -> number of committed offsets.
  absl::btree_map<std::pair<std::string, Uuid>, absl::btree_map<std::string, size_t>> by_topic_;
  std::set<std::pair<Uuid, std::string>> names_by_id_;  // the keys of `by_topic_`, reversed
  std::map<AppendId, const Group*> appending_;          // the uncommitted appends of offsets
  Rebalances unstored_;
};

}  // namespace barnabas::group
