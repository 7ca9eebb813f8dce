// Streams groups (KIP-1071) for the groups of one shard, as a pure state machine.
//
// It works as the consumer protocol does (consumer/consumer_protocol.h), with tasks in place of
// partitions. The first member brings the topology. The group is NotReady, and its target
// assignment is empty, until the topology's topics exist with the right partitions.
//
// Why it is safe:
//   - A member gets an active task only when the task has no active owner. An owner loses one only
//     by reporting that it has given it up, by leaving, or when its session or rebalance timeout
//     ends. A static member's tasks pass to its successor only after it has said that it stopped.
//   - A response waits until the group's records are committed, so the next coordinator knows every
//     assignment that a member knows.

#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "broker/group/classic/membership.h"
#include "broker/group/state/group_table.h"
#include "broker/group/state/modern_member.h"
#include "broker/group/streams/streams_records.h"

namespace barnabas::group {

// A heartbeat's ids, rack, endpoint and tags together.
inline constexpr size_t kMaxStreamsMemberBytes = size_t{16} << 10;
// A group that is not stable gives these intervals, for kEagerPeriod after its epoch has changed:
// the first to members that wait for tasks, the second to those that may have to give some up.
inline constexpr std::chrono::milliseconds kWaitingHeartbeat{200};
inline constexpr std::chrono::milliseconds kRebalanceHeartbeat{500};
inline constexpr std::chrono::seconds kEagerPeriod{30};
// Between two attempts to create a group's internal topics.
inline constexpr std::chrono::seconds kTopicCreationRetry{2};

class StreamsProtocol final : public GroupKind {
 public:
  StreamsProtocol(GroupTable& table, Membership& classic) : table_(table), classic_(classic) {}

  // ---- GroupKind (streams_protocol.cc) ----
  // Also makes an empty streams group classic when a classic member joins it.
  bool try_handle(Token token, Command& command, Now now, Effects& effects) override;
  absl::Status replay(std::string_view key, std::optional<std::string_view> value) override {
    return replay_streams_record(key, value, replayed_);
  }
  void loaded(Now now, Effects& effects) override;
  void drop(kafka::ErrorCode error, Effects& effects) override;
  std::optional<Instant> next_deadline() const override { return timers_.earliest(); }
  void tick(Now now, Effects& effects) override;
  void add_stored_state(std::string& out) const override;

  void handle(Token token, StreamsHeartbeatCommand command, Now now, Effects& effects);
  void handle(Token token, const DescribeStreamsCommand& command, Now now, Effects& effects);
  void handle(Token token, TopicCreationCommand command, Now now, Effects& effects);

 private:
  using Reply = StreamsHeartbeatAnswer;

  StreamsGroup* find(std::string_view group) const { return StreamsGroup::of(table_.find(group)); }

  // ---- StreamsGroupHeartbeat (streams_heartbeat.cc) ----
  Reply respond(StreamsHeartbeatCommand& command, Now now, Effects& effects);
  // The error of a joining member, before anything changes. `group` may be null.
  Reply check_join(const StreamsGroup* group, const StreamsHeartbeatCommand& command) const;
  StreamsMember& join(StreamsGroup& group, StreamsHeartbeatCommand& command, Now now,
                      Effects& effects);
  Reply serve(StreamsGroup& group, StreamsMember& member, StreamsHeartbeatCommand& command, Now now,
              Effects& effects);
  Reply leave(StreamsGroup& group, StreamsMember& member, const StreamsHeartbeatCommand& command,
              Now now, Effects& effects);
  void update_target(StreamsGroup& group, Now now, Effects& effects);

  // ---- Shared steps (streams_protocol.cc) ----
  // Takes the place of an empty classic group, if there is one.
  StreamsGroup& create(const std::string& id, Now now, Effects& effects);
  void make_classic(StreamsGroup& group, Now now, Effects& effects);
  StreamsGroup& install(std::unique_ptr<StreamsGroup> owned, Now now);
  // Reads the settings and the topics again if the catalog has changed. Writes nothing.
  void refresh(StreamsGroup& group) const;
  void remove_member(StreamsGroup& group, StreamsMember& member, RebalanceKind kind,
                     const char* why, Now now, Effects& effects);
  void bump_epoch(StreamsGroup& group, RebalanceKind kind, std::string text, Now now,
                  Effects& effects);
  void append_changes(StreamsGroup& group, Now now, Effects& effects);
  // Why the group is not ready. Needs a problem in group.configured.
  static StreamsStatus problem_of(const StreamsGroup& group);

  GroupTable& table_;
  Membership& classic_;
  MemberTimers<StreamsGroup, StreamsMember> timers_;
  ReplayedGroups replayed_;
};

}  // namespace barnabas::group
