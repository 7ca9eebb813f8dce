#include "common/sim/bug_search.h"

#include <glog/logging.h>
#include <gtest/gtest.h>

#include <cstdlib>

#include "common/invariant.h"
#include "common/probe.h"

namespace barnabas {
namespace {

uint64_t capped_at_two(uint64_t number) {
  INJECTED_BUG("no cap", return number);
  return number < 2 ? number : 2;
}

std::string check_the_cap(uint64_t seed) { return capped_at_two(seed) > 2 ? "too large" : ""; }

TEST(BugSearches, StopAtTheFirstSeedThatFails) {
  const BugSearch search = search_for_bug("no cap", 2, 9, check_the_cap);
  EXPECT_EQ(search.finding, "too large");
  EXPECT_EQ(search.seed, 3U);
  EXPECT_EQ(search.moments, 2U);
  EXPECT_EQ(check_the_cap(3), "") << "the bug is on in the child only";
}

TEST(BugSearches, FindNothingIfNoSeedFails) {
  EXPECT_EQ(search_for_bug("no cap", 1, 2, check_the_cap).finding, "");
  EXPECT_EQ(search_for_bug("another bug", 1, 9, check_the_cap).finding, "");
}

TEST(BugSearches, CountAFailedCheckAsACatch) {
  const BugSearch search = search_for_bug("no cap", 1, 9, [](uint64_t seed) {
    CHECK(capped_at_two(seed) <= 2) << "above the cap";
    return std::string();
  });
  EXPECT_EQ(search.seed, 3U);
  EXPECT_TRUE(search.finding.starts_with(kInvariantFired)) << search.finding;
  EXPECT_NE(search.finding.find("above the cap"), std::string::npos) << search.finding;
}

TEST(BugSearches, CountABrokenInvariantAsACatch) {
  const std::string finding = finding_with_bug("no cap", [] {
    Invariants().require(capped_at_two(3) <= 2, "above the cap");
    return std::string();
  });
  EXPECT_TRUE(finding.starts_with(kInvariantFired)) << finding;
}

TEST(BugSearches, DoNotCountAnyOtherEndAsACatch) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const auto exits = []() -> std::string { std::_Exit(0); };
  EXPECT_DEATH(finding_with_bug("no cap", exits), "without a verdict");
}

}  // namespace
}  // namespace barnabas
