#include "tests/simulation/checks/groups/exclusive_owners.h"

#include <gtest/gtest.h>

namespace barnabas::simulation {
namespace {

TEST(ExclusiveOwners, TwoOwnersAreSeenOnlyWhileBothHaveALease) {
  const auto at = [](int second) { return Instant(std::chrono::seconds(second)); };
  const std::set<GroupPlace> places = {{"g", "t", 0}};
  Findings findings;
  ExclusiveOwners owners(findings);
  owners.owns("a", places, at(10), at(1));
  owners.owns("a", {}, at(10), at(2));
  owners.owns("b", places, at(10), at(3));
  owners.owns("c", places, at(20), at(10));
  owners.owns("b", places, at(10), at(11));
  EXPECT_FALSE(findings.any()) << findings.text();
  owners.owns("a", places, at(20), at(12));
  EXPECT_EQ(findings.invariant(), "I51 no partition has two owners at the same time");
}

}  // namespace
}  // namespace barnabas::simulation
