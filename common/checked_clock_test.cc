#include "common/checked_clock.h"

#include <gtest/gtest.h>

namespace barnabas {
namespace {

using std::chrono::hours;

class CheckedClockTest : public testing::Test, public Clock {
 protected:
  Instant now() const override { return Instant(elapsed_); }
  WallTime wall() const override { return true_time() + error_; }
  WallTime true_time() const { return WallTime(hours(500'000) + elapsed_); }

  hours elapsed_{1};
  hours error_{0};
  CheckedClock clock_{*this};
};

TEST_F(CheckedClockTest, NothingExpiresBeforeTheFirstConfirmation) {
  EXPECT_EQ(clock_.expiry_time(), std::nullopt);
}

TEST_F(CheckedClockTest, ARightClockNeedsNoFurtherConfirmation) {
  clock_.confirm(true_time());
  elapsed_ += hours(1000);
  EXPECT_EQ(clock_.expiry_time(), true_time());
}

TEST_F(CheckedClockTest, AStepStopsExpiryBeforeAnyoneHearsOfIt) {
  clock_.confirm(true_time());
  error_ = hours(8760);
  EXPECT_EQ(clock_.expiry_time(), std::nullopt);
  EXPECT_EQ(clock_.skew(), std::nullopt);
  error_ = hours(0);
  EXPECT_EQ(clock_.expiry_time(), true_time());
}

TEST_F(CheckedClockTest, AWrongClockShowsTheMajoritysTimeUntilItIsSet) {
  error_ = hours(-2);
  clock_.confirm(true_time());
  EXPECT_EQ(clock_.wall(), true_time());
  EXPECT_EQ(clock_.expiry_time(), std::nullopt);
  EXPECT_EQ(describe_skew(clock_.skew().value()), "2h behind the majority");
  error_ = hours(0);
  EXPECT_EQ(clock_.wall(), true_time());
  EXPECT_EQ(clock_.expiry_time(), true_time());
}

TEST_F(CheckedClockTest, TheMajoritysTimeIsKnownUntilAStepOrForget) {
  error_ = hours(-2);
  clock_.confirm(true_time());
  elapsed_ += hours(1);
  EXPECT_EQ(clock_.majority_time(), true_time());
  error_ = hours(5);
  EXPECT_EQ(clock_.majority_time(), std::nullopt);
  clock_.confirm(true_time());
  clock_.forget();
  EXPECT_EQ(clock_.majority_time(), std::nullopt);
  EXPECT_EQ(clock_.skew(), std::nullopt);
  EXPECT_EQ(clock_.wall(), wall());
}

TEST_F(CheckedClockTest, AfterASleepTheNewTimeCountsAndExpiryResumesOnConfirmation) {
  clock_.confirm(wall());
  error_ = hours(8);
  EXPECT_EQ(clock_.wall(), wall());
  clock_.confirm(wall());
  EXPECT_EQ(clock_.expiry_time(), wall());
}

}  // namespace
}  // namespace barnabas
