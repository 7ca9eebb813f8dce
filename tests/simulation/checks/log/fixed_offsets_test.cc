#include "tests/simulation/checks/log/fixed_offsets.h"

#include <gtest/gtest.h>

namespace barnabas::simulation {
namespace {

const Place kFixedPlace{Uuid(), 1};

TEST(FixedOffsets, AcceptsTheSameRecordAgain) {
  Findings findings;
  FixedOffsets offsets(findings);
  offsets.seen(kFixedPlace, Offset(4), LeaderEpoch(1), "x");
  offsets.seen(kFixedPlace, Offset(4), LeaderEpoch(1), "x");
  offsets.seen({Uuid(), 2}, Offset(4), LeaderEpoch(1), "y");
  EXPECT_FALSE(findings.any());
}

TEST(FixedOffsets, ReportsAnotherRecordAtTheSameOffset) {
  Findings findings;
  FixedOffsets offsets(findings);
  offsets.seen(kFixedPlace, Offset(4), LeaderEpoch(1), "x");
  offsets.seen(kFixedPlace, Offset(4), LeaderEpoch(1), "y");
  EXPECT_NE(findings.text().find("I40"), std::string::npos);
}

TEST(FixedOffsets, ReportsTheSameBytesFromAnotherLeadership) {
  Findings findings;
  FixedOffsets offsets(findings);
  offsets.seen(kFixedPlace, Offset(4), LeaderEpoch(1), "x");
  offsets.seen(kFixedPlace, Offset(4), LeaderEpoch(2), "x");
  EXPECT_TRUE(findings.any());
}

}  // namespace
}  // namespace barnabas::simulation
