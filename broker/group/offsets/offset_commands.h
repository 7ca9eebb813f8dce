// Committed offsets: OffsetCommit, OffsetFetch, OffsetDelete, and the removal of offsets that have
// expired or whose topic was deleted.
//
// An offset is acknowledged only when its record is committed, and reads see only committed records
// (S26). So an offset that a client has read or had acknowledged survives a coordinator change.
//
// An offset belongs to a topic id. One without an id belongs to the topic that has its name, and is
// stored again with that topic's id.
//
// Records are keyed by topic name. So the offsets of a topic in the trash are stored under its
// trash_name(), where a namesake cannot overwrite them, and move back after an undelete (S71).
// The offset of an open transaction stays where it is, and moves once it is committed (S86).

#pragma once

#include <absl/functional/function_ref.h>

#include <optional>
#include <set>
#include <vector>

#include "broker/group/offsets/transactional_offsets.h"
#include "broker/group/state/commands.h"
#include "broker/group/state/effects.h"
#include "broker/group/state/group.h"
#include "broker/group/state/group_table.h"

namespace barnabas::group {

class CurrentTopics;

class OffsetCommands {
 public:
  OffsetCommands(GroupTable& table, TransactionalOffsets& transactional)
      : table_(table), transactional_(transactional) {}

  void handle(Token token, CommitOffsetsCommand command, Now now, Effects& effects);
  void handle(Token token, const FetchOffsetsCommand& command, Now now, Effects& effects);
  void handle(Token token, const DeleteOffsetsCommand& command, Now now, Effects& effects);
  void handle(Token token, const MarkerCommand& command, Now now, Effects& effects);
  void topic_deleted(const std::string& deleted, Now now, Effects& effects);
  // Moves or deletes the offsets of these topics, after a deletion, an undelete or a purge.
  void topics_changed(const std::set<Uuid>& ids, Now now, Effects& effects);
  // Catches up on deletions, undeletes and purges, and gives ids to offsets without one.
  void reconcile(Now now, Effects& effects);
  // Deletes offsets older than the retention time, and empty groups that have no offset left.
  void expire(Now now, Effects& effects);

 private:
  kafka::ErrorCode check_commit(const CommitOffsetsCommand& command, Group* group) const;
  // For require_stable: gives each partition with a pending offset UNSTABLE_OFFSET_COMMIT.
  void hide_unstable(const std::string& group, CurrentTopics& current,
                     FetchOffsetsAnswer& answer) const;
  // Of the offset, it may read only the topic id.
  using IsObsolete = absl::FunctionRef<bool(const std::string& topic, const StoredOffset& offset)>;
  // `current` is the view of the topics that `is_obsolete` uses. If `only` is null, these three
  // check all offsets, and otherwise those under its names.
  void drop_obsolete(CurrentTopics& current, IsObsolete is_obsolete, const StoredNames* only,
                     Now now, Effects& effects);
  void drop_misplaced(CurrentTopics& current, const StoredNames* only, Now now, Effects& effects);
  bool copy_misplaced(Group& group, CurrentTopics& current, const StoredNames* only, Now now,
                      Effects& effects);
  void expire_group(Group& group, Now now, Effects& effects);

  GroupTable& table_;
  TransactionalOffsets& transactional_;
};

}  // namespace barnabas::group
