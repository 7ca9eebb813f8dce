// The state of one streams group: its topology, its members, and the owners of its tasks.
//
// A member moves to its target as a consumer does (consumer/reconciliation.cc): it first gives up
// its surplus, and then gets each task that is free. An active task is free if no member has it as
// active. Any task also waits until the member's process has no other copy, because the members of
// a process share one state directory.

#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/group/state/group.h"
#include "broker/group/streams/topology.h"
#include "metadata/settings/group_settings.h"

namespace barnabas::group {

inline constexpr char kStreamsProtocolType[] = "streams";

// Numbered as in the log.
enum class StreamsMemberState : int8_t {
  kStable = 1,
  kUnrevoked = 2,   // the member must give up `revoking` before it moves to a newer epoch
  kUnreleased = 3,  // a task of its target is not free yet
};

struct StreamsMember : MemberIdentity {
  // The member's three records in the log.
  enum Record : uint8_t { kMetadata = 1, kTarget = 2, kCurrent = 4 };

  std::optional<std::string> rack;
  int32_t rebalance_timeout_ms = -1;
  StreamsMemberDetails details;  // its process id never changes

  // Not stored: members report them again.
  TaskOffsets offsets;
  TaskOffsets end_offsets;

  // Only StreamsGroup changes these.
  bool is_away = false;  // a static member has stopped, and keeps its tasks for its session
  int32_t epoch = kJoinEpoch;
  int32_t previous_epoch = -1;  // the member may have missed the response with `epoch`
  StreamsMemberState state = StreamsMemberState::kStable;
  Tasks assigned;
  Tasks revoking;
  Tasks target;

  uint32_t session_timer = 0;  // handles of MemberTimers
  uint32_t rebalance_timer = 0;

  // As in the log and in descriptions.
  int32_t shown_epoch() const { return is_away ? kStaticLeaveEpoch : epoch; }
};

class StreamsGroup final : public ModernGroup {
 public:
  // The records that differ from the log.
  struct Changes {
    bool group = false;
    bool topology = false;
    bool assignment = false;
    std::vector<std::string> removed;        // member ids
    std::map<std::string, uint8_t> members;  // a set of StreamsMember::Records, by member id
  };

  explicit StreamsGroup(Group& group) : base(group) {}
  // Null unless `group` is a streams group.
  static StreamsGroup* of(const Group* group) {
    if (group == nullptr || group->type() != GroupType::kStreams) return nullptr;
    return static_cast<StreamsGroup*>(group->modern.get());
  }

  Group& base;  // the id, the offsets and the externally visible state

  // ---- Stored ----
  // Both start at 1, because a member's epoch 0 means that it is joining.
  int32_t epoch = 1;
  int32_t assignment_epoch = 1;
  int64_t assignment_ms = 0;  // wall time of the target assignment, or of the last member's leave
  Topology topology;          // changes only while the group is empty
  // The inputs of `epoch`, besides the members.
  int64_t metadata_hash = 0;
  bool is_ready = false;
  int32_t standbys = 0;
  std::vector<std::string> rack_tags;

  // ---- Not stored ----
  Changes changes;
  uint64_t catalog_version = 0;  // of the next two; 0: they are stale
  metadata::StreamsGroupSettings settings;
  ConfiguredTopology configured;
  Instant next_assignment{};
  Instant epoch_began{};
  Instant next_creation{};  // of missing internal topics
  std::string creation_failure;
  std::optional<std::string> shutdown_by;  // a member id
  bool rebalancing = false;
  // False after a load: a crash may have kept only a part of a static member's replacement.
  bool are_targets_checked = false;

  // ---- Members ----
  const Members<StreamsMember>& members() const { return members_; }
  StreamsMember* find(std::string_view member_id) const { return members_.find(member_id); }
  StreamsMember& add(std::string member_id, std::string process_id,
                     std::optional<std::string> instance_id);
  // A static member stops. It has given up the tasks that were being revoked.
  void suspend(StreamsMember& member);
  // A member joins again, a static one possibly under a new id.
  void resume(StreamsMember& member, const std::string& member_id);
  void remove(StreamsMember& member);
  void touch(const StreamsMember& member, uint8_t records);

  // ---- Tasks ----
  void set_target(StreamsMember& member, Tasks target);
  // Marks the targets as computed for the current group epoch.
  void complete_assignment(int64_t wall_ms);
  // Moves the member as far toward its target as is safe. `owned`: the tasks that it reports, or
  // null. True if `assigned` changed.
  bool reconcile(StreamsMember& member, const Tasks* owned);
  bool is_reconciled(const StreamsMember& member) const {
    return member.state == StreamsMemberState::kStable && member.epoch == assignment_epoch;
  }
  // For loading. Gives the task to the member if it is free. `since` is for an active one.
  bool claim(const StreamsMember& member, const TaskId& task, bool as_active, int32_t since);
  // The member epoch at which its owner got the active task.
  int32_t active_since(const TaskId& task) const { return active_.at(task).since; }
  GroupState state() const;
  // Visits every task, so only for tests.
  void check_invariants() const;

  // ---- Interactive queries ----
  struct Endpoints {
    std::shared_ptr<const EndpointMap> map;
    // A hash of the map, so that it means the same at every coordinator.
    int32_t epoch = 0;
  };
  // Needs a current `configured`.
  const Endpoints& endpoints();
  void forget_endpoints() { endpoints_ = {}; }

  // ---- ModernGroup ----
  GroupType type() const override { return GroupType::kStreams; }
  size_t size() const override { return members_.size(); }
  size_t bytes() const override;
  Topics topics() const override;
  kafka::ErrorCode check_commit(const CommitOffsetsCommand& command,
                                const Catalog& catalog) const override;
  kafka::ErrorCode check_fetch(const FetchOffsetsCommand& command) const override;
  std::vector<LogRecord> tombstones() const override;

 private:
  struct Owner {
    const StreamsMember* member = nullptr;
    int32_t since = 0;
  };

  void release(const StreamsMember& member, const Tasks& tasks);
  bool revoke_surplus(StreamsMember& member, const Tasks* owned);
  bool take_free_tasks(StreamsMember& member);
  void set_progress(StreamsMember& member, int32_t member_epoch, StreamsMemberState member_state);

  Members<StreamsMember> members_;
  // Both include the tasks that are being revoked.
  std::map<TaskId, Owner> active_;
  // A task and a process that has a copy of it. The text is its member's.
  std::set<std::pair<TaskId, std::string_view>> copies_;
  Endpoints endpoints_;
};

}  // namespace barnabas::group
