// The consumer group protocol (KIP-848) for the groups of one shard, as a pure state machine.
//
// A group has three layers, each with an epoch:
//   1. Members and subscriptions. Each change, or one of a subscribed topic, bumps the group epoch.
//   2. The target assignment. A heartbeat that finds it behind the group epoch computes it again.
//   3. Each member's assignment, which its own heartbeats reconcile (reconciliation.cc).
//
// Why it is safe:
//   - A member gets a partition only when the partition has no owner. An owner loses one only by
//     reporting that it has given it up, by leaving, or when its session or rebalance timeout ends.
//   - A response waits until the group's records are committed, so the next coordinator knows every
//     assignment that a member knows.
//   - A group changes its protocol in one batch.

#pragma once

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include <optional>
#include <string>
#include <string_view>

#include "broker/group/classic/membership.h"
#include "broker/group/classic/text.h"
#include "broker/group/consumer/consumer_group.h"
#include "broker/group/consumer/consumer_records.h"
#include "broker/group/state/group_table.h"
#include "common/random.h"

namespace barnabas::group {

class ConsumerProtocol final : public GroupKind {
 public:
  ConsumerProtocol(GroupTable& table, Membership& classic, Random& random)
      : table_(table), classic_(classic), random_(random) {}

  // ---- GroupKind (consumer_protocol.cc) ----
  // Also takes the classic requests of a consumer group.
  bool try_handle(Token token, Command& command, Now now, Effects& effects) override;
  absl::Status replay(std::string_view key, std::optional<std::string_view> value) override {
    return replayed_.replay(key, value);
  }
  void loaded(Now now, Effects& effects) override;
  void drop(kafka::ErrorCode error, Effects& effects) override;
  std::optional<Instant> next_deadline() const override { return timers_.earliest(); }
  void tick(Now now, Effects& effects) override;
  void add_stored_state(std::string& out) const override;

  void handle(Token token, ConsumerHeartbeatCommand command, Now now, Effects& effects);
  void handle(Token token, const DescribeConsumersCommand& command, Now now, Effects& effects);

 private:
  using Reply = ConsumerHeartbeatAnswer;

  // The group with this id, if it uses the consumer protocol.
  ConsumerGroup* find(std::string_view group) const {
    return ConsumerGroup::of(table_.find(group));
  }
  // No record may exceed a batch, so each size that clients control gets a share of one.
  size_t max_member_bytes() const { return table_.options.max_append_bytes / 8; }
  size_t max_topics_bytes() const { return table_.options.max_append_bytes / 4; }
  const Catalog& catalog() const { return *table_.options.catalog; }

  // ---- ConsumerGroupHeartbeat (consumer_heartbeat.cc) ----
  Reply respond(ConsumerHeartbeatCommand& command, Now now, Effects& effects);
  Reply leave(ConsumerGroup& group, const ConsumerHeartbeatCommand& command, Now now,
              Effects& effects);
  // Finds, adds or replaces the sender. Null: `refusal` says why not, and nothing has changed.
  Consumer* admit(ConsumerGroup& group, ConsumerHeartbeatCommand& command, Reply& refusal, Now now,
                  Effects& effects);
  Reply serve(ConsumerGroup& group, Consumer& member, ConsumerHeartbeatCommand& command, Now now,
              Effects& effects);

  // ---- Shared steps (consumer_protocol.cc) ----
  // Gives a loaded or upgraded group to its base, and starts its members' timers.
  ConsumerGroup& install(std::unique_ptr<ConsumerGroup> owned, Now now);
  void keep_alive(const ConsumerGroup& group, const Consumer& member, Now now);
  Consumer& add_member(ConsumerGroup& group, std::string member_id,
                       std::optional<std::string> instance_id, Now now, Effects& effects);
  void remove_member(ConsumerGroup& group, Consumer& member, RebalanceKind kind, const char* why,
                     Now now, Effects& effects);
  // May destroy `group`, by a downgrade.
  void after_removal(ConsumerGroup& group, Now now, Effects& effects);
  void bump_epoch(ConsumerGroup& group, RebalanceKind kind, std::string text, Now now,
                  Effects& effects);
  void append_changes(ConsumerGroup& group, Now now, Effects& effects);

  // ---- The target assignment (target_assignment.cc) ----
  void refresh_settings(ConsumerGroup& group) const;
  // True if the subscription has changed.
  bool subscribe(ConsumerGroup& group, Consumer& member, Subscription subscription, Now now,
                 Effects& effects);
  void refresh_regex(ConsumerGroup& group, const std::string& pattern,
                     const ConsumerHeartbeatCommand& sender, Now now, Effects& effects);
  void update_target(ConsumerGroup& group, Now now, Effects& effects);

  // ---- Classic members (classic_members.cc) ----
  void join(ConsumerGroup& group, Token token, JoinCommand command, Now now, Effects& effects);
  void sync(ConsumerGroup& group, Token token, const SyncCommand& command, Effects& effects);
  void heartbeat(ConsumerGroup& group, Token token, const HeartbeatCommand& command, Now now,
                 Effects& effects);
  void leave(ConsumerGroup& group, Token token, const LeaveCommand& command, Now now,
             Effects& effects);
  Consumer* admit(ConsumerGroup& group, JoinCommand& command, kafka::ErrorCode& error, Now now,
                  Effects& effects);

  // ---- Migration (migration.cc) ----
  // Creates the group, or converts the classic group of this id. The error is for the client.
  absl::StatusOr<ConsumerGroup*> upgrade(const std::string& id,
                                         const metadata::ConsumerGroupSettings& settings, Now now,
                                         Effects& effects);
  // Converts a group whose members, if any, are all classic. True: `group` is destroyed.
  bool downgrade(ConsumerGroup& group, Now now, Effects& effects);

  GroupTable& table_;
  Membership& classic_;
  Random& random_;
  MemberTimers<ConsumerGroup, Consumer> timers_;
  ReplayedConsumerGroups replayed_;
};

}  // namespace barnabas::group
