// Tails that are torn while the voters change (S6, P10): whom a log no longer names, its voter
// still remembers.

#include <gtest/gtest.h>

#include "common/sim/probes.h"
#include "raft/testing/stage.h"

namespace barnabas::raft::testing {
namespace {

constexpr size_t kTornAppendBytes = size_t{1} << 20;

bool mentions(const std::string& happened, const std::string& what) {
  return happened.find(what) != std::string::npos;
}
std::set<int> remembered_by(Stage& stage, int n) {
  std::set<int> out;
  for (const auto& [voter, endpoint] : stage.core(n).hard_state().remembered.voters.voters) {
    out.insert(voter.id.value());
  }
  return out;
}

// What tests/models/membership.pml finds with FORGETS_VOTERS. 4 becomes a voter while 3 is away;
// that, and x behind it, is committed by 1, 2 and 4. Then 1 and 2 lose both: of those who vote 4
// still has them.
void tear_two_of_three(Stage& stage) {
  stage.elect(1);
  play(stage, {"isolate 3", "add 1 4", "settle", "propose 1 x", "settle"});
  ASSERT_EQ(stage.applied(1), std::vector<std::string>{"x"});
  ASSERT_EQ(stage.applied(4), std::vector<std::string>{"x"});
  play(stage, {"crash 1", "crash 2", "tear 1 1", "tear 2 1", "restart 1", "restart 2", "heal",
               "close 4 1", "close 3 1"});
}

// The same with two voters, of whom one loses it: 3 has become one while 2 was away.
void tear_one_of_two(Stage& stage) {
  stage.elect(1);
  play(stage, {"isolate 2", "add 1 3", "settle", "propose 1 x", "settle"});
  ASSERT_EQ(stage.applied(3), std::vector<std::string>{"x"});
  play(stage, {"crash 1", "tear 1 1", "restart 1", "heal", "close 3 1", "close 2 1"});
}

// Everybody tries, in turn, until somebody leads.
int elect_anybody(Stage& stage, std::initializer_list<int> order) {
  for (int round = 0; round < 3; ++round) {
    for (const int n : order) {
      stage.run("timeout " + std::to_string(n));
      stage.run("settle");
      for (const int leader : order) {
        if (stage.leads(leader)) return leader;
      }
    }
  }
  return 0;
}

TEST(TornVoters, S6_P10_TwoOfThreeThatLostAnAdditionDoNotElectWithoutTheOneThatWasAdded) {
  Stage stage(3, kTornAppendBytes, 1);
  tear_two_of_three(stage);
  play(stage, {"isolate 4"});
  EXPECT_EQ(elect_anybody(stage, {3, 1, 2}), 0) << "4 has to be asked";
  play(stage, {"heal"});
  ASSERT_EQ(elect_anybody(stage, {3, 1, 2, 4}), 4) << "no other log is good enough";
  play(stage, {"wait 200", "timeout 4", "settle"});
  for (int n = 1; n <= 4; ++n) {
    EXPECT_EQ(stage.applied(n), std::vector<std::string>{"x"}) << n;
    EXPECT_EQ(stage.core(n).configuration().voters.size(), 4U) << n;
    EXPECT_FALSE(stage.core(n).hard_state().abstaining) << n;
  }
}

TEST(TornVoters, S6_P10_OneOfTwoThatLostAnAdditionDoesNotElectWithoutTheOneThatWasAdded) {
  Stage stage(2, kTornAppendBytes, 1);
  tear_one_of_two(stage);
  ASSERT_EQ(elect_anybody(stage, {2, 1, 3}), 3);
  play(stage, {"wait 200", "timeout 3", "settle"});
  for (int n = 1; n <= 3; ++n) EXPECT_EQ(stage.applied(n), std::vector<std::string>{"x"}) << n;
}

TEST(TornVoters, S6_P10_WithoutThatRuleCommittedEntriesAreReplaced) {
  const Planted mistake("raft: forgets whom it let vote");
  {
    Stage stage(3, kTornAppendBytes, 1);
    tear_two_of_three(stage);
    ASSERT_EQ(elect_anybody(stage, {3, 1, 2}), 3);
    ASSERT_GE(stage.core(3).commit(), LogIndex{2});
    EXPECT_NE(stage.core(3).log().term_at(LogIndex{2}), stage.core(4).log().term_at(LogIndex{2}));
  }
  Stage stage(2, kTornAppendBytes, 1);
  tear_one_of_two(stage);
  ASSERT_EQ(elect_anybody(stage, {2, 1}), 2);
  ASSERT_GE(stage.core(2).commit(), LogIndex{2});
  EXPECT_NE(stage.core(2).log().term_at(LogIndex{2}), stage.core(3).log().term_at(LogIndex{2}));
}

TEST(TornVoters, S6_AFollowerAcknowledgesWhoVotesWhenItIsRememberedAndNotBefore) {
  Stage stage(3, kTornAppendBytes, 1);
  stage.elect(1);
  play(stage, {"isolate 3", "add 1 4", "disk 2 manual", "settle"});
  EXPECT_LT(stage.core(1).commit(), LogIndex{2}) << "1 and 4 of four";
  play(stage, {"begin-sync 2", "end-sync 2", "settle"});
  ASSERT_EQ(stage.core(2).log().durable(), LogIndex{2});
  EXPECT_LT(stage.core(1).commit(), LogIndex{2}) << "the vote file of 2 does not know of it";
  EXPECT_TRUE(mentions(stage.run("sync-vote 2"), "2->1 term 1: has 2"));
  stage.run("settle");
  EXPECT_EQ(stage.core(1).commit(), LogIndex{2});
}

TEST(TornVoters, S6_ALeaderCountsItselfForWhoVotesWhenItIsRememberedAndNotBefore) {
  Stage stage(3, kTornAppendBytes, 1);
  stage.elect(1);
  // The entry is appended when 4 has caught up.
  play(stage, {"isolate 3", "disk 1 manual", "add 1 4", "settle", "begin-sync 1", "end-sync 1"});
  play(stage, {"settle"});
  ASSERT_EQ(stage.core(1).log().durable(), LogIndex{2});
  EXPECT_LT(stage.core(1).commit(), LogIndex{2});
  play(stage, {"sync-vote 1", "settle"});
  EXPECT_EQ(stage.core(1).commit(), LogIndex{2}) << "1, 2 and 4 of four";
}

// x is on 3, which is being added, and on one of the two who vote. That is a majority with 3; but
// when 1 loses what it has just appended, and whoever of 1 and 2 has x loses that, they elect one
// of themselves, and nobody asks 3.
TEST(TornVoters, S6_P10_ALeaderCountsByNewVotersWhenItHasThemOnDiskAndRememberedAndNotBefore) {
  for (const bool leader_has_x : {true, false}) {
    SCOPED_TRACE(leader_has_x);
    Stage stage(2, kTornAppendBytes, 1);
    stage.elect(1);
    if (leader_has_x) {
      play(stage, {"isolate 2", "propose 1 x", "disk 1 manual"});
    } else {
      play(stage, {"disk 1 manual", "propose 1 x", "settle"});
      ASSERT_EQ(stage.core(2).log().durable(), LogIndex{2});
    }
    play(stage, {"add 1 3", "settle"});
    ASSERT_EQ(stage.core(1).configuration().voters.size(), 3U);
    ASSERT_EQ(stage.core(3).log().durable(), LogIndex{3});
    EXPECT_EQ(stage.core(1).commit(), LogIndex{1}) << "their entry is in memory";
    play(stage, {"begin-sync 1", "end-sync 1", "settle"});
    ASSERT_EQ(stage.core(1).log().durable(), LogIndex{3});
    EXPECT_EQ(stage.core(1).commit(), LogIndex{1}) << "the vote file does not know of them";
    play(stage, {"sync-vote 1", "settle"});
    EXPECT_EQ(stage.core(1).commit(), LogIndex{3});
    EXPECT_EQ(stage.applied(1), std::vector<std::string>{"x"});
  }
}

TEST(TornVoters, S6_WhatIsRememberedFollowsTheLogOfANodeThatIsWhole) {
  Stage stage(3, kTornAppendBytes, 1);
  stage.elect(1);
  EXPECT_TRUE(remembered_by(stage, 1).empty()) << "nothing but the founding document";
  play(stage, {"cut 1 2", "cut 1 3", "add 1 4", "settle"});
  EXPECT_EQ(remembered_by(stage, 1), (std::set<int>{1, 2, 3, 4}));
  EXPECT_TRUE(remembered_by(stage, 2).empty());
  // 2 leads, and its entry takes the place of the change.
  play(stage, {"close 2 1", "close 3 1", "wait 1500", "timeout 2", "settle", "heal", "wait 300",
               "timeout 2", "settle"});
  ASSERT_TRUE(stage.leads(2));
  EXPECT_TRUE(remembered_by(stage, 1).empty());
  play(stage, {"remove 2 3", "settle"});
  EXPECT_EQ(remembered_by(stage, 1), (std::set<int>{1, 2}));
}

// The tail takes two changes, of which the newer one was never committed.
TEST(TornVoters, S6_P10_WhoVotedBeforeAChangeThatMayNotBeCommittedIsRememberedToo) {
  Stage stage(2, kTornAppendBytes, 1);
  stage.elect(1);
  play(stage, {"add 1 3", "settle", "cut 1 3", "propose 1 x", "settle"});
  ASSERT_EQ(stage.applied(1), std::vector<std::string>{"x"});
  play(stage, {"mend 1 3", "wait 200", "timeout 1", "settle", "wait 200", "timeout 1", "settle"});
  ASSERT_EQ(stage.applied(3), std::vector<std::string>{"x"});
  // Without 3 they would be two again; 2 has acknowledged that, and 1 never hears of it.
  play(stage, {"remove 1 3", "deliver 1 2"});
  EXPECT_EQ(remembered_by(stage, 2), (std::set<int>{1, 2, 3}));
  play(stage, {"crash 1", "crash 2", "drop", "tear 1 1", "tear 2 1", "restart 1", "restart 2",
               "close 3 1", "isolate 3"});
  EXPECT_EQ(elect_anybody(stage, {1, 2}), 0) << "only 3 has x";
  stage.run("heal");
  ASSERT_NE(elect_anybody(stage, {1, 2, 3}), 0);
  play(stage, {"wait 200", "timeout 3", "settle", "wait 200", "timeout 3", "settle"});
  for (int n = 1; n <= 3; ++n) EXPECT_EQ(stage.applied(n), std::vector<std::string>{"x"}) << n;
}

TEST(TornVoters, S6_WhoAbstainsForgetsNobodyUntilALeaderHasMadeItWhole) {
  Stage stage(3, kTornAppendBytes, 1);
  stage.elect(1);
  play(stage, {"add 1 4", "settle", "crash 2", "tear 2 1", "restart 2"});
  ASSERT_TRUE(stage.core(2).configuration().voters.size() == 3) << "its log has forgotten";
  EXPECT_EQ(remembered_by(stage, 2), (std::set<int>{1, 2, 3, 4}));
  // A leader of its term replaces what it never had, by another change; not known to be committed.
  stage.run("isolate 2");
  const auto without_three =
      Buffer::own(encode_configuration(stage.core(2).configuration().without(stage.id(3))));
  stage.inject({stage.id(3), stage.id(2), Term{2}, 1,
                AppendRequest{{LogIndex{1}, Term{1}},
                              LogIndex{1},
                              {{LogIndex{2}, Term{2}, Buffer()},
                               {LogIndex{3}, Term{2}, without_three, true}}}});
  ASSERT_EQ(stage.core(2).configuration().voters.size(), 2U);
  EXPECT_EQ(remembered_by(stage, 2), (std::set<int>{1, 2, 3, 4}));
  EXPECT_EQ(stage.core(2).hard_state().remembered.newest, (EntryId{LogIndex{3}, Term{2}}));
  // Committed in the leader's own term, and on this disk.
  stage.inject({stage.id(3), stage.id(2), Term{2}, 1, Heartbeat{LogIndex{3}, 1}});
  EXPECT_TRUE(stage.core(2).hard_state().abstaining) << "of which start does the leader know?";
  stage.inject({stage.id(3), stage.id(2), Term{2}, 1, Heartbeat{LogIndex{3}, 1, 2}});
  EXPECT_FALSE(stage.core(2).hard_state().abstaining);
  EXPECT_EQ(remembered_by(stage, 2), (std::set<int>{1, 2}));
}

// 2 has acknowledged x and y and lost them; 1, which has committed them, still leads, and gets half
// of it back to 2 before it is gone.
bool elected_without_what_was_lost_in_the_same_term() {
  Stage stage(3, 1);  // one entry in a message
  stage.elect(1);
  for (const char* line : {"isolate 3", "propose 1 x", "propose 1 y", "settle", "crash 2",
                           "tear 2 1", "restart 2", "wait 200", "timeout 1"}) {
    stage.run(line);
  }
  EXPECT_EQ(stage.applied(1), (std::vector<std::string>{"x", "y"}));
  for (int i = 0; i < 20 && stage.core(2).log().last_index() < LogIndex{2}; ++i) {
    stage.run("deliver");
  }
  EXPECT_EQ(stage.core(2).log().last_index(), LogIndex{2}) << "x, and not y";
  for (const char* line : {"drop", "heal", "isolate 1", "close 2 1", "close 3 1"}) stage.run(line);
  return elect_anybody(stage, {2, 3}) != 0;
}

TEST(TornVoters, S6_WhatWasLostInTheLeadersOwnTermMustBeBackAsWell) {
  EXPECT_FALSE(elected_without_what_was_lost_in_the_same_term());
}

TEST(TornVoters, S6_WithoutThatRuleCommittedEntriesAreLost) {
  const Planted mistake("raft: whole before it has what it lost");
  EXPECT_TRUE(elected_without_what_was_lost_in_the_same_term());
}

// 3 was removed, knows that, and has an entry more than 4, which needs its vote, because it does
// not know. Who may only refuse would be in the way for ever.
TEST(TornVoters, WhoIsAskedForAVoteAndHasMoreMayLeadOnTheWayOut) {
  Stage stage(3, kTornAppendBytes, 1);
  stage.elect(1);
  play(stage, {"add 1 4", "settle", "remove 1 3", "settle", "propose 1 x", "settle", "cut 1 2",
               "cut 1 4", "propose 1 y", "settle"});
  ASSERT_GT(stage.core(3).log().last_index(), stage.core(4).log().last_index());
  ASSERT_FALSE(stage.core(3).configuration().contains(stage.id(3)));
  ASSERT_FALSE(stage.core(3).change_pending());
  play(stage, {"crash 1", "crash 2", "crash 4", "tear 1 1", "tear 2 1", "restart 1", "restart 2",
               "restart 4", "heal", "close 3 1"});
  ASSERT_NE(elect_anybody(stage, {4, 1, 2, 3}), 0);
  for (int i = 0; i < 3; ++i) {
    play(stage, {"wait 200", "timeout 1", "timeout 2", "timeout 4", "settle"});
  }
  EXPECT_FALSE(stage.leads(3)) << "it has handed over";
  for (const int n : {1, 2, 4}) {
    EXPECT_EQ(stage.applied(n), (std::vector<std::string>{"x", "y"})) << n << stage.run("state");
    EXPECT_EQ(stage.core(n).configuration().voters.size(), 3U) << n;
  }
}

// One that has gone for good must not be waited for because somebody's log is old.
TEST(TornVoters, S6_WhoVotedByAConfigurationThatTheCandidateHasSettledIsNotNeeded) {
  Stage stage(3, kTornAppendBytes, 1);
  stage.elect(1);
  play(stage, {"add 1 4", "settle", "propose 1 x", "settle", "isolate 2", "remove 1 4", "settle",
               "propose 1 y", "settle"});
  ASSERT_EQ(stage.core(3).configuration().voters.size(), 3U);
  play(stage, {"crash 4", "crash 2", "crash 3", "tear 2 2", "tear 3 4", "restart 2", "restart 3",
               "wait 3000", "timeout 1", "heal"});
  ASSERT_FALSE(stage.leads(1));
  EXPECT_EQ(remembered_by(stage, 2), (std::set<int>{1, 2, 3, 4}));
  EXPECT_EQ(elect_anybody(stage, {1, 2, 3}), 1);
}

}  // namespace
}  // namespace barnabas::raft::testing
