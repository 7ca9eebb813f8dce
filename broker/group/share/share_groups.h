// The share groups of one shard: members, assignments, and the partitions that have delivery state.
//
// Partitions are not exclusive, so a member gets its new assignment with its next heartbeat and
// revokes nothing. A change only marks the group; the next heartbeat raises the group epoch and
// assigns. Every response waits for the commit of the group's last append.

#pragma once

#include <chrono>
#include <cstddef>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "broker/group/share/share_group.h"
#include "broker/group/state/group_table.h"

namespace barnabas::group {

inline constexpr size_t kMaxShareGroupsPerShard = 10'000;
inline constexpr size_t kMaxShareMemberIdBytes = 255;
inline constexpr size_t kMaxShareIdBytes = 1024;           // of a group
inline constexpr size_t kMaxShareMemberBytes = 256 << 10;  // its subscription, client id and rack
inline constexpr int64_t kMaxShareGroupPartitions = 50'000;

// Longer than any call of share::StateAdmin.
inline constexpr std::chrono::seconds kShareOperationTimeout{30};
inline constexpr std::chrono::milliseconds kShareInitializeRetry{1000};
// Initialization is repeated: an erasure that timed out can still take effect later.
inline constexpr std::chrono::minutes kShareInitializeRepeat{5};
// The heartbeat interval while an assignment waits for its first initialization attempt.
inline constexpr std::chrono::milliseconds kShareEagerHeartbeat{100};

class ShareGroups final : public GroupKind {
 public:
  explicit ShareGroups(GroupTable& table) : table_(table) {}

  void handle(Token token, ShareHeartbeatCommand command, Now now, Effects& effects);
  void handle(Token token, const DescribeShareGroupCommand& command, Now now, Effects& effects);
  void handle(Token token, const BeginShareOperationCommand& command, Now now, Effects& effects);
  void handle(Token token, const EndShareOperationCommand& command, Now now, Effects& effects);

  bool try_handle(Token token, Command& command, Now now, Effects& effects) override {
    return dispatch(*this, token, command, now, effects);
  }
  bool has(std::string_view group) const override { return groups_.contains(group); }
  absl::Status replay(std::string_view key, std::optional<std::string_view> value) override {
    return replay_share_record(key, value, groups_);
  }
  void loaded(Now now, Effects& effects) override;
  void drop(kafka::ErrorCode error, Effects& effects) override;
  std::optional<Instant> next_deadline() const override { return timers_.earliest(); }
  void tick(Now now, Effects& effects) override;
  void each_group(VisitGroup visit) const override;
  void each_size(VisitSize visit) const override;
  Removal remove(const std::string& group, Now now, Effects& effects) override;
  void topic_deleted(const std::string& topic, Now now, Effects& effects) override;
  void add_stored_state(std::string& out) const override;

 private:
  using Entry = ShareGroupMap::value_type;
  struct Refusal {
    kafka::ErrorCode error;
    std::string message;
  };
  using Check = std::optional<Refusal>;

  // share_groups.cc
  Entry* find(std::string_view id);
  Refusal not_found(const std::string& id);
  Check check_new_group(const std::string& id);
  Entry& create(const std::string& id, Now now, Effects& effects);
  void append(ShareGroup& group, std::vector<LogRecord> records, Now now, Effects& effects);
  // Checks that `group` (null: a new group) can also track the partitions in `more`.
  Check check_room(const ShareGroup* group, const std::vector<TopicInfo>& more) const;
  bool forget_deleted_topics(ShareGroup& group) const;
  void index_topics(Entry& entry);
  // Call it after each change of the group's topics. It also updates the index.
  LogRecord topics_record(Entry& entry);
  void reply(const std::string& id, Token token, Result result, Effects& effects);
  template <class ShareCommand>
  void refuse(const ShareCommand& command, Token token, Refusal refusal, Effects& effects) {
    typename ShareCommand::Answer answer;
    answer.error = refusal.error;
    answer.message = std::move(refusal.message);
    reply(command.group, token, std::move(answer), effects);
  }

  // share_heartbeat.cc
  Check check_heartbeat(const ShareHeartbeatCommand& command, const ShareGroup* group, Now now);
  Check check_join(const ShareHeartbeatCommand& command, const ShareGroup* group, Now now);
  ShareMember& update_member(Entry& entry, const ShareHeartbeatCommand& command,
                             std::vector<LogRecord>& records, Effects& effects);
  void remove_member(Entry& entry, const ShareMember& member, RebalanceKind why, Now now,
                     Effects& effects);
  void refresh(Entry& entry, std::vector<LogRecord>& records, Effects& effects);
  void assign(ShareGroup& group);
  void note_change(Entry& entry, RebalanceKind kind, const std::string& member_id,
                   Effects& effects);

  // share_operations.cc
  static const ShareOperation* running(const ShareGroup& group, Now now);
  const ShareOperation& begin(ShareGroup& group, ShareOperation::Kind kind,
                              std::vector<TopicInfo> topics, Now now);
  Check check_idle(const std::string& id, const ShareGroup& group, Now now) const;
  void end_initialization(Entry& entry, const ShareOperation& operation,
                          const EndShareOperationCommand& command, Now now, Effects& effects);
  void erase(Entry& entry, Now now, Effects& effects);

  GroupTable& table_;
  ShareGroupMap groups_;
  // Topic name, group (a key of `groups_`) and topic id. Empty until loaded().
  std::set<std::tuple<std::string, std::string_view, Uuid>> by_topic_;
  MemberTimers<Entry, ShareMember> timers_;
  AppendId last_deletion_ = 0;  // a "not found" response waits for this append
  uint64_t last_operation_ = 0;
};

}  // namespace barnabas::group
