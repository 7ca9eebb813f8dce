// Adapts a Shard to the coordinator runtime.

#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/coordinator/state_machine.h"
#include "broker/group/group_memory.h"
#include "broker/group/offsets_topic.h"
#include "broker/group/shard.h"
#include "broker/group/state/refusals.h"

namespace barnabas::group {

// The state and size of one group, for metrics.
struct GroupFacts {
  std::string group;
  GroupState state = GroupState::kEmpty;
  size_t members = 0;
};
struct OffsetFacts {
  std::string group;
  std::string topic;
  int32_t partition = 0;
  int64_t offset = -1;
};

// The coordinator's metrics. `groups` and `offsets` cover the groups that this broker coordinates.
struct CoordinatorFacts {
  Statistics sums;
  std::vector<GroupFacts> groups;
  std::vector<OffsetFacts> offsets;

  void add(const CoordinatorFacts& other);
};

class GroupMachine final : public coordinator::StateMachine<Command, Effects, CoordinatorFacts> {
 public:
  using Options = group::Options;
  static constexpr coordinator::Names kNames{kOffsetsTopic, "groups",
                                             "offsets.topic.replication.factor"};

  GroupMachine(const Options& options, Random& random)
      : shard_(options, random), memory_(options.memory) {}

  // Send DeleteGroups for one group at a time: only its first group selects the partition.
  static std::string_view key_of(const Command& command) { return group_of(command); }
  static Result refused(const Command& command, kafka::ErrorCode error) {
    return group::refused(command, error);
  }

  absl::Status replay(std::string_view key, std::optional<std::string_view> value) override {
    return shard_.replay(key, value);
  }
  void loading(LeaderEpoch /*epoch*/) override { shard_.loading(); }
  absl::Status replay_transactional(ProducerId producer, std::string_view key,
                                    std::optional<std::string_view> value) override {
    return shard_.replay_transactional(producer, key, value);
  }
  void replay_marker(ProducerId producer, bool commit) override {
    shard_.replay_marker(producer, commit);
  }
  void loaded(Now now, Effects& effects) override {
    shard_.loaded(now, effects);
    memory_.measure(shard_, now.steady);
  }
  void handle(Token token, Command command, Now now, Effects& effects) override;
  void committed(AppendId id, Now now, Effects& effects) override {
    shard_.committed(id, now, effects);
  }
  void append_failed(AppendId id, kafka::ErrorCode error, Effects& effects) override {
    shard_.append_failed(id, error, effects);
  }
  void append_refused(AppendId id, kafka::ErrorCode error, Effects& effects) override {
    shard_.append_refused(id, error, effects);
  }
  void resign(Effects& effects) override {
    shard_.resign(effects);
    memory_.clear();
  }

  // OffsetFetch sees every commit that arrived before it, pending ones included (KIP-447).
  bool waits_for_appends(const Command& command) const override {
    return std::holds_alternative<FetchOffsetsCommand>(command);
  }
  std::optional<Instant> next_deadline() const override;
  void tick(Now now, Effects& effects) override;
  void limit_appends(size_t bytes) override { shard_.limit_appends(bytes); }
  void topic_deleted(const std::string& topic, Now now, Effects& effects) override;
  void reconcile_topics(Now now, Effects& effects) override;
  // Logs the rebalances.
  void perform(const Effects& effects) override;
  void add_facts(CoordinatorFacts& facts) const override;

 private:
  Shard shard_;
  GroupMemory memory_;
};

}  // namespace barnabas::group
