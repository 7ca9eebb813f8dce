// Runs a small state machine, a key-value store, through load, append, commit and resignation.

#include "broker/coordinator/shard_runner.h"

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "broker/coordinator/loop_shards.h"
#include "broker/coordinator/runtime.h"
#include "broker/coordinator/testing/hand_replica.h"
#include "broker/coordinator/uncommitted.h"
#include "common/sim/simulation.h"

namespace barnabas::coordinator {

using kafka::ErrorCode;

struct StoreCommand {
  std::string key;
  std::optional<std::string> value;  // nullopt: read the key
};

struct StoreResult {
  ErrorCode error = ErrorCode::kNone;
  std::string value;
  friend bool operator==(const StoreResult&, const StoreResult&) = default;
};

struct StoreFacts {
  int writes = 0;
  void add(const StoreFacts& other) { writes += other.writes; }
};

class Store final : public StateMachine<StoreCommand, Effects<StoreResult>, StoreFacts> {
 public:
  struct Options {};
  static constexpr Names kNames{"__state", "values", "state.topic.replication.factor"};

  Store(const Options&, Random&) {}

  static std::string_view key_of(const Command& command) { return command.key; }
  static Result refused(const Command&, ErrorCode error) { return {error, ""}; }

  absl::Status replay(std::string_view key, std::optional<std::string_view> value) override {
    if (value == "damaged") return absl::DataLossError("damaged record");
    values_[std::string(key)] = value.value_or("");
    return absl::OkStatus();
  }
  void loaded(Now, Effects&) override { refusal_ = ErrorCode::kNone; }
  void handle(Token token, Command command, Now now, Effects& effects) override {
    if (refusal_ != ErrorCode::kNone) {
      effects.answers.push_back({token, refused(command, refusal_)});
    } else if (!command.value.has_value()) {
      effects.answers.push_back({token, {ErrorCode::kNone, values_[command.key]}});
    } else {
      const auto apply = [this, command](Now, Effects&) {
        values_[command.key] = *command.value;
        ++writes_;
      };
      const AppendId id =
          uncommitted_.append({{command.key, command.value}}, now.wall, apply, effects);
      uncommitted_.answer_after(id, {token, {}}, effects);
    }
  }
  void committed(AppendId id, Now now, Effects& effects) override {
    uncommitted_.commit_through(id, now, effects);
  }
  void append_failed(AppendId id, ErrorCode, Effects& effects) override {
    if (!uncommitted_.knows(id)) return;
    drop(ErrorCode::kCoordinatorNotAvailable, effects);
    refusal_ = ErrorCode::kCoordinatorLoadInProgress;
    effects.reload = true;
  }
  void resign(Effects& effects) override {
    refusal_ = ErrorCode::kNotCoordinator;
    drop(refusal_, effects);
  }

  bool waits_for_appends(const Command& command) const override {
    return !command.value.has_value();
  }
  void add_facts(Facts& facts) const override { facts.writes += writes_; }

 private:
  void drop(ErrorCode error, Effects& effects) {
    for (const auto& open : uncommitted_.drop())
      effects.answers.push_back({open.token, {error, ""}});
    values_.clear();
  }

  ErrorCode refusal_ = ErrorCode::kCoordinatorLoadInProgress;
  std::map<std::string, std::string> values_;
  Uncommitted<Effects> uncommitted_;
  int writes_ = 0;
};

// The whole runtime must compile with this state machine. The group coordinator's tests run it.
template class Runtime<Store>;

namespace {

const StoreResult kWritten{};
const StoreResult kStillLoading{ErrorCode::kCoordinatorLoadInProgress, ""};
const StoreResult kNotCoordinator{ErrorCode::kNotCoordinator, ""};
StoreResult found(std::string value) { return {ErrorCode::kNone, std::move(value)}; }

class ShardRunnerTest : public testing::Test {
 protected:
  using Response = std::shared_ptr<std::optional<StoreResult>>;

  void on_loop(Task task) {
    loop_.post(std::move(task));
    simulation_.run_for(std::chrono::milliseconds(1));
  }
  void store(const std::string& key, const std::string& value) {
    replica_->store(batch_of({1, loop_.clock().wall(), {{key, value}}}));
  }
  void lead(int32_t epoch) {
    replica_->epoch = LeaderEpoch{epoch};
    on_loop([&] {
      shards_.lead(0, replica_->epoch, {}, 1024, replica_, simulation_.random().fork("store"));
    });
  }
  Response ask(const StoreCommand& command) {
    auto response = std::make_shared<std::optional<StoreResult>>();
    on_loop([&] {
      shards_.ask(0, command, [response](StoreResult result) { *response = std::move(result); });
    });
    return response;
  }
  Response write(const std::string& key, const std::string& value) { return ask({key, value}); }
  Response read(const std::string& key) { return ask({key, std::nullopt}); }
  void commit_log() {
    on_loop([&] { replica_->commit_all(); });
  }
  void complete_oldest_append(ErrorCode error = ErrorCode::kNone) {
    ASSERT_FALSE(replica_->under_way.empty());
    on_loop([&] {
      partition::ProduceDone done = std::move(replica_->under_way.front());
      replica_->under_way.pop_front();
      partition::ProduceResult answer;
      answer.error = error;
      done(answer);
    });
  }

  Simulation simulation_{1};
  SimExecutor& loop_ = simulation_.start_node("broker");
  std::shared_ptr<ManualReplica> replica_ = std::make_shared<ManualReplica>(LeaderEpoch{1});
  LoopShards<Store> shards_{loop_};
};

TEST_F(ShardRunnerTest, ServesTheLoadedLogOnlyAfterItIsCommitted) {
  store("a", "1");
  store("b", "2");
  store("a", "3");
  lead(1);
  EXPECT_EQ(*read("a"), kStillLoading);
  commit_log();
  EXPECT_EQ(*read("a"), found("3"));
  EXPECT_EQ(*read("b"), found("2"));
}

TEST_F(ShardRunnerTest, DoesNotServeADamagedLog) {
  store("a", "1");
  store("b", "damaged");
  commit_log();
  lead(1);
  simulation_.run_for(std::chrono::seconds(5));
  EXPECT_EQ(*read("a"), kStillLoading);
}

TEST_F(ShardRunnerTest, RespondsOnlyAfterTheAppendIsCommitted) {
  lead(1);
  const Response first = write("a", "1");
  const Response between = read("a");
  const Response second = write("a", "2");
  EXPECT_EQ(replica_->log_end, Offset{2});
  EXPECT_EQ(*first, std::nullopt);
  EXPECT_EQ(*between, std::nullopt);

  complete_oldest_append();
  EXPECT_EQ(*first, kWritten);
  EXPECT_EQ(*between, found("1"));
  EXPECT_EQ(*second, std::nullopt);

  complete_oldest_append();
  EXPECT_EQ(*second, kWritten);
}

TEST_F(ShardRunnerTest, ReloadsTheLogAfterAFailedAppend) {
  lead(1);
  const Response written = write("a", "1");
  complete_oldest_append(ErrorCode::kRequestTimedOut);
  EXPECT_EQ(*written, (StoreResult{ErrorCode::kCoordinatorNotAvailable, ""}));
  simulation_.run_for(std::chrono::seconds(1));
  EXPECT_EQ(*read("a"), kStillLoading);
  // The append timed out, but it is in the log and commits after all.
  commit_log();
  EXPECT_EQ(*read("a"), found("1"));
}

TEST_F(ShardRunnerTest, FailsOpenRequestsWhenLeadershipEnds) {
  lead(1);
  const Response written = write("a", "1");
  const Response waiting = read("a");
  on_loop([&] { shards_.resign(0); });
  EXPECT_EQ(*written, kNotCoordinator);
  EXPECT_EQ(*waiting, kNotCoordinator);
  complete_oldest_append();
  EXPECT_EQ(*written, kNotCoordinator);
}

TEST_F(ShardRunnerTest, ANewLeaderEpochReloadsTheLogAndKeepsTheCounters) {
  lead(1);
  write("a", "1");
  complete_oldest_append();
  const Response open = write("a", "2");
  lead(2);
  EXPECT_EQ(*open, kNotCoordinator);
  EXPECT_EQ(*read("a"), kStillLoading);
  commit_log();
  EXPECT_EQ(*read("a"), found("2"));
  EXPECT_EQ(shards_.facts().writes, 1);
}

}  // namespace
}  // namespace barnabas::coordinator
