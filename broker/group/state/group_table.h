// All groups of a shard with what their commands share: timers, the uncommitted appends, counters.
//
// A group stays in the table as long as anything of it is in the log, on its way there, or waiting;
// so whoever holds an append of a group may hold a pointer to it.

#pragma once

#include <absl/container/btree_map.h>

#include <functional>
#include <memory>
#include <optional>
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
  // In the order of names, so that whatever walks over them does it the same way each time.
  using Groups = absl::btree_map<std::string, std::unique_ptr<Group>, std::less<>>;

  explicit GroupTable(Options given) : options(given) {}

  Options options;
  Timers timers;
  coordinator::Uncommitted<Effects> uncommitted;
  PendingOffsets pending_offsets;
  Statistics counted;             // only what is counted, not the sizes
  std::vector<GroupKind*> kinds;  // besides classic and consumer groups, which are in groups()

  const Groups& groups() const { return groups_; }
  // Null: no such group, not even one that is being deleted.
  Group* lookup(std::string_view name);
  // For decisions: one whose deletion is appended is not there.
  Group* find(std::string_view name);
  Group& find_or_create(const std::string& name);
  // Unlike find_or_create(), leaves a group deleted if its deletion is appended.
  Group& lookup_or_create(const std::string& name);
  void erase_if_unused(Group& group);
  // Is there anything of it for others to see?
  static bool visible(const Group& group);
  void clear();
  // The other kind that has a group with this id, or null.
  GroupKind* kind_of(std::string_view name) const;
  // True if a classic or consumer group, or a pending offset, uses this id.
  bool holds(const std::string& name) {
    return find(name) != nullptr || pending_offsets.contains(name);
  }

  // Answers once everything is committed that `group` was changed by. Null: nothing to wait for.
  void reply(const Group* group, Token token, Result result, Effects& effects);
  // A heartbeat, or what counts as one.
  void keep_alive(Member& member, Now now);

  // Appends at least one batch, and more if the records exceed max_append_bytes. A crash may keep
  // only the first batches. `apply` runs when the last one, whose id is returned, is committed.
  AppendId append_records(
      std::vector<LogRecord> records, Now now, Effects& effects,
      coordinator::Uncommitted<Effects>::Apply apply = [](Now, Effects&) {});
  // Changes of a group's offsets and, last, the group's own tombstone, in as many batches as
  // needed.
  void append_changes(Group& group, std::vector<OffsetChange> all, bool whole_group, Now now,
                      Effects& effects);
  AppendId append_offsets(Group& group, std::vector<OffsetChange> changes,
                          std::vector<LogRecord> records, bool whole_group, Now now,
                          Effects& effects);

 private:
  Groups groups_;
};

}  // namespace barnabas::group
