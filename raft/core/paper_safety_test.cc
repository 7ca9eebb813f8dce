// The safety properties of the Raft paper's figure 3, a schedule for each that would break it.
// Leader Append-Only stands with what leaders do, in paper_roles_test.cc.

#include <gtest/gtest.h>

#include <algorithm>

#include "raft/testing/stage.h"

namespace barnabas::raft::testing {
namespace {

const LogImage& log_of(Stage& stage, int n) { return stage.node(n).disk().written(); }

void expect_matching_logs(Stage& stage, int one, int other) {
  const LogImage& a = log_of(stage, one);
  const LogImage& b = log_of(stage, other);
  bool same = false;  // further up
  for (LogIndex index = std::min(a.last_index(), b.last_index()); index.value() > 0;
       index = LogIndex{index.value() - 1}) {
    same = same || a.at(index)->id() == b.at(index)->id();
    if (!same) continue;
    EXPECT_EQ(a.at(index)->id(), b.at(index)->id()) << one << " and " << other;
    EXPECT_EQ(a.at(index)->payload.view(), b.at(index)->payload.view()) << one << " and " << other;
  }
}

// 1 leads on without hearing anybody, and appends what 2 and 3, who elect another, never get.
void part_the_logs(Stage& stage) {
  stage.elect(1);
  play(stage, {"propose 1 a", "settle", "isolate 1", "propose 1 lost", "propose 1 lost too"});
  stage.elect(2);
  play(stage, {"propose 2 b", "settle"});
  ASSERT_TRUE(stage.leads(1) && stage.leads(2)) << "each of its own term";
  ASSERT_NE(log_of(stage, 1).at(LogIndex{3})->id(), log_of(stage, 2).at(LogIndex{3})->id());
}

void bring_together(Stage& stage) {
  stage.run("heal");
  for (int i = 0; i < 3; ++i) play(stage, {"timeout 2", "settle"});
}

// "At most one leader can be elected in a given term": two ask for the one vote that decides, and
// the voter dies in between.
TEST(PaperSafety, ElectionSafety) {
  Stage stage(3);
  play(stage, {"timeout 1", "timeout 2", "deliver", "deliver"});
  ASSERT_EQ(stage.core(1).role(), Role::kCandidate);
  ASSERT_EQ(stage.core(2).role(), Role::kCandidate);
  ASSERT_EQ(stage.core(1).term(), stage.core(2).term());
  const Term term = stage.core(1).term();
  play(stage, {"deliver 1 3", "crash 3", "restart 3", "deliver 2 3", "deliver 3 1", "deliver 3 2"});
  EXPECT_TRUE(stage.leads(1));
  EXPECT_FALSE(stage.leads(2));
  EXPECT_EQ(stage.core(1).term(), term);
  stage.run("settle");
  EXPECT_EQ(stage.core(2).leader(), stage.id(1));
}

// "If two logs contain an entry with the same index and term, then the logs are identical in all
// entries up through the given index."
TEST(PaperSafety, LogMatching) {
  Stage stage(3);
  ASSERT_NO_FATAL_FAILURE(part_the_logs(stage));
  for (const auto& [one, other] : {std::pair(1, 2), {1, 3}, {2, 3}}) {
    expect_matching_logs(stage, one, other);
  }
  bring_together(stage);
  EXPECT_EQ(log_of(stage, 1).last_index(), log_of(stage, 2).last_index());
  EXPECT_EQ(log_of(stage, 1).entries.back().id(), log_of(stage, 2).entries.back().id());
  expect_matching_logs(stage, 1, 2);
}

// "If a log entry is committed in a given term, then that entry will be present in the logs of the
// leaders for all higher-numbered terms": who lacks it is the first to ask.
TEST(PaperSafety, LeaderCompleteness) {
  Stage stage(3);
  stage.elect(1);
  play(stage, {"isolate 3", "propose 1 a", "settle"});
  const EntryId committed = stage.core(1).log().last();
  ASSERT_EQ(stage.core(1).commit(), committed.index);
  play(stage, {"crash 1", "heal"});
  stage.elect(3);
  EXPECT_FALSE(stage.leads(3));
  stage.elect(2);
  ASSERT_TRUE(stage.leads(2));
  EXPECT_TRUE(log_of(stage, 2).holds(committed));
  bring_together(stage);
  play(stage, {"restart 1", "crash 2"});
  stage.elect(3);
  ASSERT_TRUE(stage.leads(3)) << "it has got it meanwhile";
  EXPECT_TRUE(log_of(stage, 3).holds(committed));
}

// "If a server has applied a log entry at a given index to its state machine, no other server will
// ever apply a different log entry for the same index."
TEST(PaperSafety, StateMachineSafety) {
  Stage stage(3);
  ASSERT_NO_FATAL_FAILURE(part_the_logs(stage));
  EXPECT_EQ(stage.applied(1), std::vector<std::string>{"a"});
  EXPECT_EQ(stage.applied(2), (std::vector<std::string>{"a", "b"}));
  bring_together(stage);
  for (int n = 1; n <= 3; ++n) {
    EXPECT_EQ(stage.applied(n), (std::vector<std::string>{"a", "b"})) << n;
  }
}

}  // namespace
}  // namespace barnabas::raft::testing
