// Commands that wait for appends, which the test completes, and the parts that all kinds share.

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/coordinator/shard_runner.h"
#include "broker/coordinator/testing/hand_replica.h"
#include "broker/group/shard.h"
#include "broker/group/state/members.h"
#include "broker/group/testing/consumer_world.h"
#include "common/sim/simulation.h"

namespace barnabas::group {
namespace {

using coordinator::ManualReplica;
using partition::ProduceDone;
using partition::ProduceResult;
using ShardRunner = coordinator::ShardRunner<Shard>;

constexpr LeaderEpoch kEpoch{1};

class Runner : public testing::Test {
 protected:
  Runner() {
    runner = std::make_shared<ShardRunner>(ShardRunner::Options(), replica, kEpoch, loop,
                                           simulation.random().fork("groups"));
    on_loop([this] { runner->start(); });
  }
  ~Runner() override {
    on_loop([this] { runner->resign(); });
  }

  void on_loop(Task task) {
    loop.post(std::move(task));
    simulation.run_for(std::chrono::milliseconds(1));
  }
  void commit(int64_t offset) {
    CommitOffsetsCommand command;
    command.group = "g";
    command.topics = {{"t", {{0, offset, -1, ""}}}};
    on_loop([&] { runner->ask(command, [](const Result&) {}); });
  }
  // So many at once; -2: not answered yet.
  std::shared_ptr<std::vector<int64_t>> read(size_t times = 1) {
    auto told = std::make_shared<std::vector<int64_t>>(times, -2);
    FetchOffsetsCommand command;
    command.group = "g";
    command.topics = std::vector<TopicPartitions>{{"t", {0}}};
    on_loop([&] {
      for (size_t i = 0; i < times; ++i) {
        runner->ask(command, [told, i](const Result& result) {
          const auto& answer = std::get<FetchOffsetsAnswer>(result);
          if (!answer.topics.empty()) (*told)[i] = answer.topics[0].partitions.at(0).offset;
        });
      }
    });
    return told;
  }
  // The oldest append is on the disks of all.
  void complete_one() {
    on_loop([this] {
      ProduceDone done = std::move(replica->under_way.front());
      replica->under_way.pop_front();
      done(ProduceResult());
    });
  }

  Simulation simulation{1};
  SimExecutor& loop = simulation.start_node("broker");
  std::shared_ptr<ManualReplica> replica = std::make_shared<ManualReplica>(kEpoch);
  std::shared_ptr<ShardRunner> runner;
};

TEST_F(Runner, AReadWaitsForTheAppendsThatAreUnderWayWhenItComesAndForNoOthers) {
  commit(1);
  commit(2);
  const auto told = read();
  commit(3);
  complete_one();
  EXPECT_EQ(told->front(), -2);
  // However busy others are: there is always something under way.
  for (int64_t offset = 4; offset <= 10; ++offset) {
    complete_one();
    commit(offset);
  }
  EXPECT_EQ(told->front(), 2);
}

TEST_F(Runner, AsManyReadsAsAGroupHasMembersMayWaitForOneAppend) {
  commit(1);
  const auto told = read(20'000);
  EXPECT_EQ(told->front(), -2);
  complete_one();
  EXPECT_EQ(*told, std::vector<int64_t>(20'000, 1));
}

template <class... Alternatives>
void expect_a_response_to_each(const std::variant<Alternatives...>& /*types*/) {
  for (const Command& command : {Command(Alternatives{})...}) {
    ConsumerWorld world;
    const Token token = world.send(command);
    ASSERT_TRUE(world.answered(token)) << command.index();
    EXPECT_EQ(world.answers().at(token).index(),
              refused(command, kafka::ErrorCode::kNotCoordinator).index());
  }
}

TEST(GroupKinds, EveryCommandHasAHandler) { expect_a_response_to_each(Command()); }

TEST(GroupKinds, ARenamedStaticMemberFencesItsOldId) {
  using kafka::ErrorCode;
  Members<MemberIdentity> members;
  MemberIdentity& member =
      members.add(std::make_unique<MemberIdentity>(MemberIdentity{"old", "i", "", ""}));
  members.rename(member, "new");
  EXPECT_EQ(members.check("new", "i"), ErrorCode::kNone);
  EXPECT_EQ(members.check("old", "i"), ErrorCode::kFencedInstanceId);
  EXPECT_EQ(members.check("old", std::nullopt), ErrorCode::kUnknownMemberId);
  EXPECT_EQ(members.check("new", "other"), ErrorCode::kUnknownMemberId);
  members.take("new");
  EXPECT_EQ(members.find_static("i"), nullptr);
}

}  // namespace
}  // namespace barnabas::group
