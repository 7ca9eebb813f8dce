// Membership in Kafka's classic protocol: JoinGroup, SyncGroup, Heartbeat, LeaveGroup and the
// timeouts. shard.h has the diagram of a group's states.
//
// Why it is safe:
//   - Only complete_join() starts a generation, with one leader and the members that have joined.
//     It removes all other members, except static ones.
//   - A group is stable only when the leader's assignment is committed; until then followers wait.
//   - A waiting request is parked in its Member, once. Every path that moves or removes the member
//     takes the request out and responds to it.

#pragma once

#include <memory>
#include <optional>
#include <string>

#include "broker/group/state/commands.h"
#include "broker/group/state/effects.h"
#include "broker/group/state/group.h"
#include "broker/group/state/group_table.h"
#include "common/random.h"

namespace barnabas::group {

class Membership {
 public:
  Membership(GroupTable& table, Random& random) : table_(table), random_(random) {}

  void handle(Token token, JoinCommand command, Now now, Effects& effects);
  void handle(Token token, SyncCommand command, Now now, Effects& effects);
  void handle(Token token, const HeartbeatCommand& command, Now now, Effects& effects);
  void handle(Token token, const LeaveCommand& command, Now now, Effects& effects);

  // Starts the session timers of a loaded group, and a rebalance if the group needs one.
  void begin(Group& group, Now now, Effects& effects);
  void due(const Due& due, Now now, Effects& effects);
  // Forgets the group's pending member ids.
  void drop_pending(Group& group);

  // ---- For the consumer and streams protocols ----
  // Checks the limits that hold for any JoinGroup, and normalizes a valid one.
  kafka::ErrorCode check_join(JoinCommand& command) const;
  std::string new_member_id(const JoinCommand& command);
  // Removes all members and writes no record. Parked requests get REBALANCE_IN_PROGRESS.
  void dissolve(Group& group, Effects& effects);

 private:
  // ---- Joining (join.cc) ----
  // `member`: the sender, or null if it is not a member yet.
  bool has_room(const Group& group, const Member* member) const;
  void join_new(Group& group, Token token, JoinCommand command, Now now, Effects& effects);
  void join_known(Group& group, Token token, JoinCommand command, Now now, Effects& effects);
  void join_member(Group& group, Member& member, Token token, JoinCommand command, Now now,
                   Effects& effects);
  void require_id(Group& group, Token token, const JoinCommand& command, std::string member_id,
                  Now now, Effects& effects);
  void add_member(Group& group, Token token, JoinCommand command, std::string member_id, Now now,
                  Effects& effects);
  void update_member(Group& group, Member& member, Token token, JoinCommand command,
                     RebalanceKind kind, Now now, Effects& effects);

  // ---- Static members that rejoin (static_members.cc) ----
  // The member's id and topics, and the group's leader, from before the member rejoined.
  struct Before {
    std::string member_id;
    std::string leader;
    std::optional<Topics> topics;
  };
  void replace_static(Group& group, Member& member, Token token, JoinCommand command, Now now,
                      Effects& effects);
  void come_back(Group& group, Member& member, Token token, const Before& before,
                 bool can_skip_assignment, Now now, Effects& effects);
  bool take_over(Group& group, Member& member, Token token, bool can_skip_assignment,
                 const std::string& leader_before, Now now, Effects& effects);

  // ---- Rebalancing (rebalance.cc) ----
  void rebalance_or_complete(Group& group, RebalanceKind kind, std::string text, Now now,
                             Effects& effects);
  void prepare(Group& group, RebalanceKind kind, std::string text, Now now, Effects& effects);
  void maybe_complete_join(Group& group, Now now, Effects& effects);
  void complete_join(Group& group, Now now, Effects& effects);
  void became_empty(Group& group, Now now, Effects& effects);
  void join_phase_due(Group& group, Now now, Effects& effects);
  void sync_phase_due(Group& group, Now now, Effects& effects);
  void set_phase(std::optional<Timers::Handle>& timer, Due::Kind kind, Group& group, Instant at);
  void cancel_phase(const std::optional<Timers::Handle>& timer);

  // ---- Assigning (sync.cc) ----
  void store_assignment(Group& group, const SyncCommand& command, Now now, Effects& effects);
  void became_stable(Group& group, std::map<std::string, std::string> assignments, Now now,
                     Effects& effects);
  void refuse_assignment(Group& group, kafka::ErrorCode error, Now now, Effects& effects);
  void synced(Group& group, Member& member);

  // ---- Leaving ----
  kafka::ErrorCode leave_one(Group& group, const LeavingMember& leaving);
  // The member's parked requests get UNKNOWN_MEMBER_ID.
  void remove_member(Group& group, const std::string& member_id, Effects& effects);
  void after_removal(Group& group, RebalanceKind kind, std::string text, Now now, Effects& effects);
  void session_due(Group& group, Member& member, Now now, Effects& effects);
  // False if the id is not pending.
  bool forget_pending(Group& group, const std::string& member_id);
  void pending_gone(Group& group, Now now, Effects& effects);

  JoinAnswer joined(const Group& group, const Member& member) const;
  void refuse_join(const Group* group, Token token, kafka::ErrorCode error, std::string member_id,
                   Effects& effects);

  GroupTable& table_;
  Random& random_;
};

}  // namespace barnabas::group
