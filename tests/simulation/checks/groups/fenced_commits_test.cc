#include "tests/simulation/checks/groups/fenced_commits.h"

#include <gtest/gtest.h>

namespace barnabas::simulation {
namespace {

constexpr char kRefused[] = "I51 a fenced commit is refused";

TEST(FencedCommits, ACommitOfTheNewestGenerationIsSound) {
  Findings findings;
  FencedCommits commits(findings);
  commits.given_out({"g", "", "other", 3}, commits.asks_to_join());
  const FencedCommits::Sender sender{"g", "", "m", 3};
  commits.accepted(sender, commits.fenced_by(sender));
  EXPECT_FALSE(findings.any()) << findings.text();
}

TEST(FencedCommits, ACommitThatWasUnderWayBeforeMayBeAccepted) {
  Findings findings;
  FencedCommits commits(findings);
  commits.given_out({"g", "", "other", 3}, commits.asks_to_join());
  const FencedCommits::Sender sender{"g", "", "m", 3};
  const std::string before = commits.fenced_by(sender);
  commits.given_out({"g", "", "other", 4}, commits.asks_to_join());
  commits.accepted(sender, before);
  EXPECT_FALSE(findings.any()) << findings.text();
}

TEST(FencedCommits, AnOldGenerationThatIsAcceptedIsSeen) {
  Findings findings;
  FencedCommits commits(findings);
  commits.given_out({"g", "", "other", 4}, commits.asks_to_join());
  const FencedCommits::Sender sender{"g", "", "m", 3};
  commits.accepted(sender, commits.fenced_by(sender));
  EXPECT_EQ(findings.invariant(), kRefused);
}

TEST(FencedCommits, TheFormerProcessOfAStaticMemberIsSeen) {
  Findings findings;
  FencedCommits commits(findings);
  const FencedCommits::Sender former{"g", "i", "m-1", 3};
  commits.given_out(former, commits.asks_to_join());
  commits.given_out({"g", "i", "m-2", 3}, commits.asks_to_join());
  commits.accepted(former, commits.fenced_by(former));
  EXPECT_EQ(findings.invariant(), kRefused);
}

// Its generation may never be stored, and the next coordinator knows the former process.
TEST(FencedCommits, WhoHasAskedToJoinAndWasGivenNoPartHasTakenNobodysPlace) {
  Findings findings;
  FencedCommits commits(findings);
  const FencedCommits::Sender former{"g", "i", "m-1", 3};
  const FencedCommits::Sender later{"g", "i", "m-2", 4};
  commits.given_out(former, commits.asks_to_join());
  const uint64_t second = commits.asks_to_join();
  commits.accepted(former, commits.fenced_by(former));
  EXPECT_FALSE(findings.any()) << findings.text();
  commits.given_out(later, second);
  commits.accepted(former, commits.fenced_by(former));
  EXPECT_EQ(findings.invariant(), kRefused);
}

TEST(FencedCommits, TheFormerProcessMayHearLaterOfItsPartThanTheOneThatTookItsPlace) {
  Findings findings;
  FencedCommits commits(findings);
  const FencedCommits::Sender former{"g", "i", "m-1", 3};
  const FencedCommits::Sender later{"g", "i", "m-2", 3};
  const uint64_t first = commits.asks_to_join();
  commits.given_out(later, commits.asks_to_join());
  commits.given_out(former, first);
  commits.accepted(later, commits.fenced_by(later));
  EXPECT_FALSE(findings.any()) << findings.text();
}

TEST(FencedCommits, JoiningAgainIsNoTakingOfAPlace) {
  Findings findings;
  FencedCommits commits(findings);
  const FencedCommits::Sender former{"g", "i", "m-1", 3};
  const FencedCommits::Sender later{"g", "i", "m-2", 3};
  const uint64_t first = commits.asks_to_join();
  commits.given_out(former, first);
  commits.given_out(later, commits.asks_to_join());
  commits.given_out(former, first);
  commits.accepted(later, commits.fenced_by(later));
  EXPECT_FALSE(findings.any()) << findings.text();
  commits.accepted(former, commits.fenced_by(former));
  EXPECT_EQ(findings.invariant(), kRefused);
}

}  // namespace
}  // namespace barnabas::simulation
