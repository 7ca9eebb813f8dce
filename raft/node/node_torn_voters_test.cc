// Whole nodes that lose, with the ends of their logs, the entry that made somebody a voter (S6).

#include <absl/strings/match.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "common/sim/probes.h"
#include "raft/node/node.h"
#include "raft/testing/node_cluster.h"

namespace barnabas::raft::testing {
namespace {

using std::chrono::seconds;

constexpr const char* kFirstSegment = "/data/raft/log/00000000000000000001.log";

class NodeTornVoters : public ::testing::Test {
 protected:
  // Controller 4 becomes a voter by the acknowledgements of two of three and its own; then the two
  // lose the entry, which was the last of their logs, and controller 4 is away.
  void lose_the_addition() {
    cluster_.start_all();
    ASSERT_TRUE(cluster_.propose("first", seconds(5)).ok());
    ASSERT_TRUE(cluster_.run_until(
        [this] {
          const auto leader = cluster_.leader();
          if (!leader.has_value()) return false;
          const auto members = cluster_.member(*leader).node->status().members;
          return std::any_of(members.begin(), members.end(), [](const ProgressView& member) {
            return member.kind == MemberKind::kObserver;
          });
        },
        seconds(10)));
    cluster_.run_for(seconds(1));  // quiet
    leader_ = *cluster_.leader();
    const size_t torn = (leader_ + 1) % 3;
    const size_t behind = (leader_ + 2) % 3;
    cluster_.kill(behind);
    ASSERT_TRUE(cluster_.add_voter(kAdded, seconds(20)).ok()) << cluster_.standing();
    cluster_.kill(torn);
    cluster_.kill(leader_);
    cluster_.kill(kAdded);
    for (const size_t i : {leader_, torn}) {
      cluster_.member(i).disk.cut_tail(kFirstSegment, 7);
      cluster_.start(i);
      ASSERT_TRUE(cluster_.member(i).start_status.ok()) << cluster_.member(i).start_status;
      const std::string trouble = cluster_.member(i).node->status().trouble;
      ASSERT_TRUE(absl::StrContains(trouble, "votes only")) << trouble;
      ASSERT_TRUE(absl::StrContains(trouble, "controller 4 is needed too")) << trouble;
    }
    cluster_.start(behind);
    cluster_.run_for(seconds(10));
  }
  static constexpr size_t kAdded = 3;
  NodeCluster cluster_{3, 1, 1};
  size_t leader_ = 0;
};

// Their files do not say where controller 4 is: who remembers that it votes tells that, too.
TEST_F(NodeTornVoters, S6_P10_NobodyIsElectedWithoutTheOneThatWasAddedAndWithItNothingIsLost) {
  ASSERT_NO_FATAL_FAILURE(lose_the_addition());
  EXPECT_FALSE(cluster_.leader().has_value()) << cluster_.standing();
  cluster_.start(kAdded);
  ASSERT_TRUE(cluster_.propose("second", seconds(20)).ok()) << cluster_.standing();
  ASSERT_TRUE(cluster_.await_applied(2, seconds(10))) << cluster_.standing();
  const Status status = cluster_.member(*cluster_.leader()).node->status();
  EXPECT_EQ(
      std::count_if(status.members.begin(), status.members.end(),
                    [](const ProgressView& member) { return member.kind == MemberKind::kVoter; }),
      4);
  cluster_.run_for(seconds(1));
  for (size_t i = 0; i < 4; ++i) EXPECT_EQ(cluster_.member(i).node->status().trouble, "") << i;
}

TEST_F(NodeTornVoters, S6_P10_WithoutThatRuleTheAdditionIsLost) {
  const Planted mistake("raft: forgets whom it let vote");
  ASSERT_NO_FATAL_FAILURE(lose_the_addition());
  ASSERT_TRUE(cluster_.leader().has_value());
  EXPECT_EQ(cluster_.member(*cluster_.leader()).node->status().members.size(), 3U);
}

}  // namespace
}  // namespace barnabas::raft::testing
