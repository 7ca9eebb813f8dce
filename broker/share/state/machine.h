// The share coordinator for one partition of __share_group_state, as a pure state machine.
//
// Invariants:
//   - A result waits until everything that it depends on is committed (S26).
//   - A successful read or write always appends a record, even without a change. Its commit proves
//     that this is still the coordinator, and so that no later leader has read the state.
//   - An update holds all changes since its snapshot. So compaction, which keeps the last snapshot
//     and the last update of a share partition, loses nothing.
//   - A state describes the log of the leader epoch that it stores. A later leader's read drops the
//     offsets that later epochs have written, in the record that stores the new epoch.

#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "broker/coordinator/internal_topic.h"
#include "broker/coordinator/state_machine.h"
#include "broker/coordinator/uncommitted.h"
#include "broker/share/state/commands.h"
#include "common/random.h"
#include "common/topic_names.h"
#include "metadata/settings/broker_settings.h"

namespace barnabas::share {

struct MachineOptions {
  size_t max_states = metadata::ShareSettings().max_stored;
  // According to the broker's image. Called on the machine's loop.
  std::function<bool(const metadata::TopicPartition&)> partition_exists;
  // Likewise. The epoch of the log to which a reset's start offset refers; -1: not known.
  std::function<int32_t(const metadata::TopicPartition&)> leader_epoch = [](const auto&) {
    return -1;
  };
};

struct StateFacts {
  struct Position {
    Key key;
    int32_t leader_epoch = -1;  // at the last read or reset
    int64_t start = 0;
    int64_t complete = 0;  // completed offsets above `start`
    int64_t pending_dead_letters = 0;
    bool blocked = false;
  };
  std::vector<Position> positions;  // of the states that have a start offset
  uint64_t states = 0;
  uint64_t writes = 0;

  void add(const StateFacts& other);
};

class Machine final
    : public coordinator::StateMachine<Command, coordinator::Effects<Result>, StateFacts> {
 public:
  using Options = MachineOptions;
  using Now = coordinator::Now;
  static constexpr coordinator::Names kNames{kShareStateTopic, "share partitions",
                                             "share.coordinator.state.topic.replication.factor"};
  // Above what the limits of a share partition allow, and below the size limit of a record.
  static constexpr size_t kMaxRanges = 500'000;
  // A leader repeats its report of a held key. It stops when it drops the share partition.
  static constexpr Duration kHeldKeyLifetime = std::chrono::seconds(10);

  Machine(Options options, Random& /*random*/) : options_(std::move(options)) {}

  static std::string_view key_of(const Command& command) { return command.route; }
  static Result refused(const Command&, kafka::ErrorCode error) { return {.error = error}; }

  absl::Status replay(std::string_view key, std::optional<std::string_view> value) override;
  void loaded(Now, Effects&) override { closed_ = kafka::ErrorCode::kNone; }
  void handle(coordinator::Token token, Command command, Now now, Effects& effects) override;
  void committed(coordinator::AppendId id, Now now, Effects& effects) override;
  void append_failed(coordinator::AppendId id, kafka::ErrorCode error, Effects& effects) override;
  void resign(Effects& effects) override;
  void topics_changed(const std::set<Uuid>& ids, bool, Now now, Effects& effects) override;
  void reconcile_topics(Now now, Effects& effects) override;
  void add_facts(StateFacts& facts) const override;

 private:
  struct Entry {
    int32_t state_epoch = 0;
    int32_t leader_epoch = -1;  // of the last read or reset
    int32_t snapshot_epoch = 0;
    int64_t created_ms = 0;
    bool started = false;  // `state` has a start offset
    StoredState state{};
    StoredState since_snapshot{};
    size_t update_cost = 0;  // the batches in all updates since the snapshot
    std::string dead_letter_error{};
    kafka::HeldKey held{};  // not stored
    Instant held_at{};

    int64_t start() const { return started ? state.start() : -1; }
    void merge(int64_t start, const std::vector<StateBatch>& batches);
    void truncate(const std::vector<EpochBoundary>& boundaries);
  };
  using Entries = std::map<Key, Entry>;

  Result run(Command& command, Now now, Effects& effects);
  kafka::ErrorCode initialize(const Command& command, Now now, Effects& effects);
  kafka::ErrorCode write(Entry& entry, Command& command, Now now, Effects& effects);
  static Result summarize(const Entry& entry, WallTime now);
  void store(const Key& key, Entry& entry, Now now, Effects& effects);
  Entries::iterator erase(Entries::iterator entry, Now now, Effects& effects);
  Entries::iterator forget(Entries::iterator entry);
  void append(std::vector<coordinator::LogRecord> records, Now now, Effects& effects);
  void drop(kafka::ErrorCode error, Effects& effects);

  const Options options_;
  kafka::ErrorCode closed_ = kafka::ErrorCode::kCoordinatorLoadInProgress;  // kNone: active
  Entries entries_;
  // Above the epochs of deleted states, so that their delayed writes cannot reach a new state.
  int32_t first_state_epoch_ = 0;
  coordinator::Uncommitted<Effects> uncommitted_;
  uint64_t writes_ = 0;
};

}  // namespace barnabas::share
