// The coordinator of all groups of one partition of __consumer_offsets, as a pure state machine: no
// thread, lock, clock, log or message of its own. The runtime feeds it commands, completions and
// the time, and carries out the effects.
//
//              replay()*, loaded()                        resign()
//   [loading] ---------------------> [active] ---------------------------> [resigned]
//       ^                               |
//       +------- append_failed() -------+      (drops everything and asks for a reload)
//
// One group, in the classic protocol (dead: gone from the shard):
//
//               first join                    all joined, or time is up
//   [empty] ----------------> [preparing] --------------------------------> [completing]
//      ^                       |    ^  ^                                        |
//      +--- no members left ---+    |  +---- join, leave, expiry, no sync ------+
//                                   +------------------------- [stable] <-------+
//                                     join, leave, expiry        leader's assignment is committed
//
// Guarantees (S26, and Kafka's own):
//   - decisions use the working state (committed plus appended), while responses and offset reads
//     use the committed state: a response waits until every append that it depends on is committed;
//   - a failed append or loss of leadership drops the state and fails all open requests;
//   - each token gets exactly one response; a join or sync gets it within the longest session or
//     rebalance timeout of its group, as long as appends complete;
//   - a generation has one leader, and only its members may heartbeat, sync and commit in it;
//   - replay() of the appended records rebuilds the state from the time of the append.
//
// Before loaded(): COORDINATOR_LOAD_IN_PROGRESS. After resign(): NOT_COORDINATOR. Not thread-safe.

#pragma once

#include <absl/status/status.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "broker/coordinator/internal_topic.h"
#include "broker/coordinator/state_machine.h"
#include "broker/group/state/commands.h"
#include "broker/group/state/effects.h"
#include "broker/group/state/group_offsets.h"
#include "broker/group/state/options.h"
#include "broker/group/state/refusals.h"
#include "broker/group/state/statistics.h"
#include "common/clock.h"
#include "common/random.h"
#include "common/topic_names.h"

namespace barnabas::group {

// The state and size of one group, for metrics.
struct GroupFacts {
  std::string group;
  GroupState state = GroupState::kEmpty;
  size_t members = 0;
  std::vector<std::string> topics = {};  // that its members subscribe to
  Positions positions = nullptr;         // null for a share group
};
struct OffsetFacts {
  std::string group;
  std::string topic;
  int32_t partition = 0;
  int64_t offset = -1;
};

// The coordinator's metrics. `groups` are those that this broker coordinates.
struct CoordinatorFacts {
  Statistics sums;
  std::vector<GroupFacts> groups;
  std::vector<OffsetFacts> offsets;  // empty until a scrape lists those of the groups that it shows

  void add(const CoordinatorFacts& other);
};

class Coordination;

class Shard final : public coordinator::StateMachine<Command, Effects, CoordinatorFacts> {
 public:
  using Options = group::Options;
  static constexpr coordinator::Names kNames{kOffsetsTopic, "groups",
                                             "offsets.topic.replication.factor"};

  // `random`: for member ids; must outlive the shard.
  Shard(const Options& options, Random& random);
  ~Shard() override;

  static std::string_view key_of(const Command& command) { return group_of(command); }
  static Result refused(const Command& command, kafka::ErrorCode error) {
    return group::refused(command, error);
  }

  // Forgets the pending offsets that a failed replay has left.
  void loading(LeaderEpoch epoch) override;
  // Skips record types that this version does not know. DATA_LOSS: the record is damaged.
  absl::Status replay(std::string_view key, std::optional<std::string_view> value) override;
  absl::Status replay_transactional(ProducerId producer, std::string_view key,
                                    std::optional<std::string_view> value) override;
  void replay_marker(ProducerId producer, bool commit) override;
  // The sessions of all members begin now.
  void loaded(Now now, Effects& effects) override;

  void handle(Token token, Command command, Now now, Effects& effects) override;
  // OffsetFetch sees every commit that arrived before it, pending ones included (KIP-447).
  bool waits_for_appends(const Command& command) const override {
    return std::holds_alternative<FetchOffsetsCommand>(command);
  }
  // These delete the committed offsets of deleted topics, or move them to the trash and back.
  void topic_deleted(const std::string& topic, Now now, Effects& effects) override;
  void topics_changed(const std::set<Uuid>& ids, bool trash_changed, Now now,
                      Effects& effects) override;
  void reconcile_topics(Now now, Effects& effects) override;

  void committed(AppendId id, Now now, Effects& effects) override;
  // Open requests get NOT_COORDINATOR for NOT_LEADER_OR_FOLLOWER, else COORDINATOR_NOT_AVAILABLE.
  // The client's retry finds the outcome.
  void append_failed(AppendId id, kafka::ErrorCode error, Effects& effects) override;
  void append_refused(AppendId id, kafka::ErrorCode error, Effects& effects) override;
  void resign(Effects& effects) override;

  std::optional<Instant> next_deadline() const override;
  void tick(Now now, Effects& effects) override;
  void limit_appends(size_t bytes) override;
  // Logs the rebalances.
  void perform(const Effects& effects) override;
  void add_facts(CoordinatorFacts& facts) const override;

  bool active() const;
  Statistics statistics() const;
  // The state that a replay must reproduce, as text: one line per offset and group, in order. A
  // group that is rebalancing shows only its offsets, because its members are not stored yet.
  // For tests: it also checks the invariants that are too expensive for a broker.
  std::string stored_state() const;

 private:
  std::unique_ptr<Coordination> coordination_;
};

}  // namespace barnabas::group
