#include "common/invariant.h"

#include <gtest/gtest.h>

namespace barnabas {
namespace {

TEST(Invariants, TheFirstFailureIsKeptAndReported) {
  const ContainBrokenInvariants contain;
  Invariants invariants;
  EXPECT_TRUE(invariants.require(true, "unused"));
  EXPECT_EQ(invariants.broken(), nullptr);
  EXPECT_EQ(first_broken_invariant(), "");

  EXPECT_FALSE(invariants.require(false, "first"));
  EXPECT_FALSE(invariants.require(false, "second"));
  EXPECT_TRUE(invariants.require(true, "unused"));
  EXPECT_STREQ(invariants.broken(), "first");
  EXPECT_EQ(first_broken_invariant(), "first");
}

// Fails if tests no longer run with kAbortVariable.
TEST(InvariantsDeathTest, AFailureAbortsATest) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  EXPECT_DEATH(Invariants().require(false, "on purpose"), "broken invariant: on purpose");
}

}  // namespace
}  // namespace barnabas
