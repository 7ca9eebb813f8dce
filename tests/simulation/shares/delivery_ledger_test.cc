#include "tests/simulation/shares/delivery_ledger.h"

#include <gtest/gtest.h>

namespace barnabas::simulation {
namespace {

using enum DeliveryLedger::Outcome;

class DeliveryLedgerTest : public ::testing::Test {
 protected:
  DeliveryLedgerTest() { ledger.delivered(place, "v", 1, at(1)); }
  static Instant at(int second) { return Instant(std::chrono::seconds(second)); }
  std::string violated() const { return findings.invariant().substr(0, 3); }

  const DeliveryLedger::Place place{0, 7};
  Findings findings;
  DeliveryLedger ledger{findings, 3};
};

TEST_F(DeliveryLedgerTest, OnlyAFetchSentAfterTheConfirmationMustNotReturnTheRecord) {
  ledger.confirmed(place, kAccept, 1, at(5));
  ledger.delivered(place, "v", 2, at(4));
  EXPECT_EQ(violated(), "");
  ledger.delivered(place, "v", 2, at(6));
  EXPECT_EQ(violated(), "I60");
}

TEST_F(DeliveryLedgerTest, RejectedRecordNeedsADeadLetter) {
  ledger.acknowledging(place, kReject);
  ledger.judge();
  EXPECT_EQ(violated(), "I61");
}

TEST_F(DeliveryLedgerTest, RefusedAcceptDoesNotFinishARecord) {
  ledger.acknowledging(place, kAccept);
  ledger.judge();
  EXPECT_EQ(violated(), "");
  ledger.refused(place, kAccept);
  ledger.judge();
  EXPECT_EQ(violated(), "I61");
}

TEST_F(DeliveryLedgerTest, DeadLetterNeedsACause) {
  ledger.dead_letter(place, "v", 3, /*rejected=*/false);
  ledger.judge();
  EXPECT_EQ(violated(), "");
  ledger.dead_letter(place, "v", 1, /*rejected=*/true);
  EXPECT_EQ(violated(), "I61");
}

TEST_F(DeliveryLedgerTest, AConfirmedAcceptRulesOutADeadLetter) {
  ledger.dead_letter(place, "v", 3, /*rejected=*/false);
  ledger.confirmed(place, kAccept, 3, at(5));
  ledger.judge();
  EXPECT_EQ(violated(), "I60");
}

TEST_F(DeliveryLedgerTest, ARecordMustNotOvertakeTheOneBeforeItWithItsKey) {
  ledger.produced(place, "v", "k", at(0));
  ledger.produced({0, 9}, "w", "k", at(0));
  ledger.check_turn({0, 9}, at(2), at(3));
  ledger.acknowledging(place, kAccept);
  ledger.judge();
  EXPECT_EQ(violated(), "I66");
}

TEST_F(DeliveryLedgerTest, ARecordMustNotReturnAfterItsSuccessor) {
  ledger.produced(place, "v", "k", at(0));
  ledger.produced({0, 9}, "w", "k", at(0));
  ledger.acknowledging(place, kAccept);
  ledger.check_turn({0, 9}, at(2), at(3));
  EXPECT_EQ(violated(), "");
  ledger.check_turn(place, at(4), at(5));
  EXPECT_EQ(violated(), "I66");
}

TEST_F(DeliveryLedgerTest, ARecordMustNotComeBeforeItIsDue) {
  ledger.produced(place, "v", std::nullopt, at(5));
  ledger.check_turn(place, at(3), at(4));
  EXPECT_EQ(violated(), "I67");
}

TEST_F(DeliveryLedgerTest, CountExceedsThatOfAConfirmedRelease) {
  ledger.confirmed(place, kRelease, 1, at(2));
  ledger.delivered(place, "v", 1, at(3));
  EXPECT_EQ(violated(), "I62");
}

}  // namespace
}  // namespace barnabas::simulation
