#include "tests/simulation/checks/log/deleted_records.h"

#include <gtest/gtest.h>

namespace barnabas::simulation {
namespace {

using std::chrono::seconds;

const DeletedRecords::Partition kTrimmedPlace{"trimmed", 0};
constexpr Instant kNow{seconds(1000)};

TEST(DeletedRecords, WhatWasAskedForMayBeSkippedFromThatMomentOn) {
  Findings findings;
  DeletedRecords check(findings);
  check.asking(kTrimmedPlace, Offset{5});
  check.asking(kTrimmedPlace, Offset{3});
  check.skipped(kTrimmedPlace, Offset{0}, Offset{5}, kNow);
  EXPECT_FALSE(findings.any());
  check.skipped(kTrimmedPlace, Offset{0}, Offset{6}, kNow);
  EXPECT_TRUE(findings.any());
}

TEST(DeletedRecords, ARecordThatNobodyDeletedMayNotBeSkipped) {
  Findings findings;
  DeletedRecords check(findings);
  check.asking({"trimmed", 1}, Offset{5});
  check.skipped(kTrimmedPlace, Offset{0}, Offset{1}, kNow);
  EXPECT_TRUE(findings.any());
}

TEST(DeletedRecords, WhatIsOldMayGoAndWhatIsYoungMayNot) {
  Findings findings;
  DeletedRecords check(findings);
  check.keeps("trimmed", seconds(10));
  check.acknowledged(kTrimmedPlace, Offset{0}, kNow - seconds(20));
  check.acknowledged(kTrimmedPlace, Offset{1}, kNow - seconds(10));
  check.acknowledged(kTrimmedPlace, Offset{2}, kNow - seconds(9));
  check.skipped(kTrimmedPlace, Offset{0}, Offset{2}, kNow);
  EXPECT_FALSE(findings.any());
  EXPECT_FALSE(check.may_be_gone(kTrimmedPlace, Offset{2}, kNow));
  check.skipped(kTrimmedPlace, Offset{0}, Offset{3}, kNow);
  EXPECT_TRUE(findings.any());
}

TEST(DeletedRecords, OnlyAReplacedOrUncleanLeaderMayHaveDeletedRecords) {
  Findings findings;
  DeletedRecords check(findings);
  check.leads(kTrimmedPlace, LeaderEpoch{2}, Lineage{0}, Offset{5});
  check.answered(kTrimmedPlace, Offset{5}, Offset{5});
  check.leads(kTrimmedPlace, LeaderEpoch{1}, Lineage{0}, Offset{0});
  check.leads(kTrimmedPlace, LeaderEpoch{4}, Lineage{1}, Offset{0});
  EXPECT_FALSE(findings.any());
  check.leads(kTrimmedPlace, LeaderEpoch{3}, Lineage{0}, Offset{4});
  EXPECT_TRUE(findings.any());
}

TEST(DeletedRecords, AnAnswerBelowWhatWasAskedForIsALie) {
  Findings findings;
  DeletedRecords check(findings);
  check.answered(kTrimmedPlace, Offset{5}, Offset{5});
  check.answered(kTrimmedPlace, Offset{5}, Offset{7});
  EXPECT_FALSE(findings.any());
  check.answered(kTrimmedPlace, Offset{5}, Offset{4});
  EXPECT_TRUE(findings.any());
}

}  // namespace
}  // namespace barnabas::simulation
