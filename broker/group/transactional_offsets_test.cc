// Offsets in transactions, against a model that reads the log: a partition's offset is its last
// record that is neither aborted nor still open.

#include <gtest/gtest.h>

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "broker/group/shard.h"
#include "broker/group/state/group_records.h"
#include "common/sim/bug_search.h"

namespace barnabas::group {
namespace {

class PendingWorld {
 public:
  explicit PendingWorld(uint64_t seed) : random_(seeded_random(seed)), live_(load(false)) {}

  template <class Step>
  void step(Step run, bool refuse = false) {
    Effects effects;
    run(effects);
    if (refuse && !effects.appends.empty()) {
      live_->append_refused(effects.appends.back().id, kafka::ErrorCode::kInvalidProducerEpoch,
                            effects);
      EXPECT_EQ(effects.answers.size(), 1u);
      EXPECT_FALSE(effects.reload);
      return;
    }
    for (Append& append : effects.appends) uncommitted_.push_back(std::move(append));
  }
  void send(Command command, bool refuse = false) {
    step([&](Effects& effects) { live_->handle(1, std::move(command), now_, effects); }, refuse);
  }
  void commit(int32_t partition, std::optional<ProducerId> producer, bool refuse = false) {
    CommitOffsetsCommand command;
    command.group = "g";
    command.topics = {{"t", {{partition, ++last_offset_, -1, ""}}}};
    if (producer.has_value()) {
      command.transaction = partition::TransactionGuard{.producer = *producer};
    }
    send(std::move(command), refuse);
  }
  void end(ProducerId producer, bool commit, bool refuse = false) {
    send(MarkerCommand{{.marker = {producer, ProducerEpoch{0}, commit, 0}}}, refuse);
  }
  void commit_log(size_t appends) {
    for (; appends > 0 && !uncommitted_.empty(); --appends) {
      log_.push_back(std::move(uncommitted_.front()));
      uncommitted_.pop_front();
      step([&](Effects& effects) { live_->committed(log_.back().id, now_, effects); });
    }
  }
  void pass(std::chrono::hours time) {
    now_ = {now_.steady + time, now_.wall + time};
    step([&](Effects& effects) { live_->tick(now_, effects); });
  }
  void delete_topic() {
    step([&](Effects& effects) { live_->topic_deleted("t", now_, effects); });
  }
  FetchedOffset fetch(int32_t partition, bool stable) { return fetch(*live_, partition, stable); }

  // False if the live shard, a replay or a replay after compaction differs from the model.
  bool run() {
    for (int i = 0; i < 60; ++i) {
      const auto partition = static_cast<int32_t>(random_->below(kPartitions));
      const ProducerId producer{static_cast<int64_t>(random_->below(3))};
      const uint64_t dice = random_->below(100);
      if (dice < 40) {
        commit(partition, producer, random_->chance(15));
      } else if (dice < 70) {
        end(producer, random_->chance(60), random_->chance(15));
      } else if (dice < 85) {
        commit(partition, std::nullopt);
      } else if (dice < 93) {
        send(DeleteOffsetsCommand{"g", {{"t", {partition}}}});
      } else if (dice < 97) {
        send(DeleteGroupsCommand{{"g"}});
      } else {
        delete_topic();
      }
      commit_log(random_->below(3));
      if (!matches_model(*live_)) return false;
    }
    return matches_model(*load(false)) && matches_model(*load(true));
  }

 private:
  static constexpr int32_t kPartitions = 2;
  enum class Fate { kEffective, kAborted, kOpen };

  Fate fate_of(size_t position) const {
    const auto* guard = std::get_if<partition::TransactionGuard>(&log_[position].transaction);
    if (guard == nullptr) return Fate::kEffective;
    for (size_t later = position; later < log_.size(); ++later) {
      const auto* end = std::get_if<partition::MarkerArgs>(&log_[later].transaction);
      if (end == nullptr || end->marker.producer != guard->producer) continue;
      return end->marker.commit ? Fate::kEffective : Fate::kAborted;
    }
    return Fate::kOpen;
  }
  bool survives_compaction(size_t position, const std::string& key) const {
    if (fate_of(position) == Fate::kAborted) return false;
    for (size_t later = position + 1; later < log_.size(); ++later) {
      for (const LogRecord& record : log_[later].records) {
        if (record.key == key && fate_of(later) == Fate::kEffective) return false;
      }
    }
    return true;
  }
  std::unique_ptr<Shard> load(bool compacted) {
    auto machine = std::make_unique<Shard>(Options(), *random_);
    for (size_t i = 0; i < log_.size(); ++i) {
      const auto* guard = std::get_if<partition::TransactionGuard>(&log_[i].transaction);
      for (const auto& [key, value] : log_[i].records) {
        if (compacted && !survives_compaction(i, key)) continue;
        const absl::Status status =
            guard == nullptr ? machine->replay(key, value)
                             : machine->replay_transactional(guard->producer, key, value);
        EXPECT_TRUE(status.ok()) << status;
      }
      if (const auto* end = std::get_if<partition::MarkerArgs>(&log_[i].transaction)) {
        machine->replay_marker(end->marker.producer, end->marker.commit);
      }
    }
    Effects effects;
    machine->loaded(now_, effects);
    return machine;
  }
  FetchedOffset fetch(Shard& machine, int32_t partition, bool stable) {
    Effects effects;
    const std::vector<TopicPartitions> topics = {{"t", {partition}}};
    machine.handle(1, FetchOffsetsCommand{"g", topics, stable}, now_, effects);
    return std::get<FetchOffsetsAnswer>(effects.answers.at(0).result).topics.at(0).partitions.at(0);
  }
  bool matches_model(Shard& machine) {
    std::vector<int64_t> offsets(kPartitions, -1);
    std::vector<bool> unstable(kPartitions, false);
    for (size_t i = 0; i < log_.size(); ++i) {
      const Fate fate = fate_of(i);
      for (const auto& [key, value] : log_[i].records) {
        const OffsetChange change = std::get<OffsetRecord>(*decode_record(key, value)).change;
        const auto index = static_cast<size_t>(change.partition);
        if (fate != Fate::kAborted) unstable[index] = fate == Fate::kOpen;
        if (fate == Fate::kEffective) offsets[index] = change.value.value_or(StoredOffset()).offset;
      }
    }
    for (int32_t partition = 0; partition < kPartitions; ++partition) {
      const auto index = static_cast<size_t>(partition);
      const bool refused =
          fetch(machine, partition, true).error == kafka::ErrorCode::kUnstableOffsetCommit;
      if (fetch(machine, partition, false).offset != offsets[index] || refused != unstable[index]) {
        return false;
      }
    }
    return true;
  }

  std::unique_ptr<Random> random_;
  Now now_{Instant{}, WallTime{std::chrono::milliseconds(1'700'000'000'000)}};
  std::vector<Append> log_;
  std::deque<Append> uncommitted_;
  int64_t last_offset_ = 0;
  std::unique_ptr<Shard> live_;
};

TEST(TransactionalOffsets, MatchTheLogLiveReplayedAndCompacted) {
  for (uint64_t seed = 1; seed <= 60; ++seed) ASSERT_TRUE(PendingWorld(seed).run()) << seed;
}

TEST(TransactionalOffsets, TheModelFindsInjectedBugs) {
  for (const char* bug :
       {"group: commits the offsets of an aborted transaction", "group: ignores require_stable"}) {
    const auto play = [](uint64_t seed) {
      return std::string(PendingWorld(seed).run() ? "" : "differs from the model");
    };
    EXPECT_NE(search_for_bug(bug, 1, 2, play).finding, "") << bug;
  }
}

TEST(TransactionalOffsets, RetentionSparesAGroupWithAnOpenTransaction) {
  PendingWorld world(1);
  world.commit(0, std::nullopt);
  world.commit_log(1);
  world.commit(0, ProducerId{1});
  world.pass(std::chrono::hours(8 * 24));
  world.commit_log(SIZE_MAX);
  world.pass(std::chrono::hours(1));
  world.end(ProducerId{1}, true);
  world.commit_log(SIZE_MAX);
  EXPECT_EQ(world.fetch(0, true).offset, 2);
}

TEST(TransactionalOffsets, ADeletedTopicTakesPendingOffsetsAlong) {
  PendingWorld world(1);
  world.commit(0, ProducerId{1});
  world.commit_log(1);
  world.commit(1, ProducerId{1});
  world.delete_topic();
  world.end(ProducerId{1}, true);
  world.commit_log(SIZE_MAX);
  EXPECT_EQ(world.fetch(0, true).offset, -1);
  EXPECT_EQ(world.fetch(1, true).offset, -1);
}

}  // namespace
}  // namespace barnabas::group
