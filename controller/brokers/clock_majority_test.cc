#include "controller/brokers/clock_majority.h"

#include <gtest/gtest.h>

#include <vector>

namespace barnabas::controller {
namespace {

class ClockMajorityTest : public testing::Test {
 protected:
  static constexpr int kSilent = -1;  // a voter that has not reported
  static constexpr int kDown = -2;    // registered, and no voter

  // All times are in hours.
  void report(int32_t broker, int hours, int controller) {
    clocks_.report(BrokerId{broker}, std::chrono::hours(hours), std::chrono::hours(controller));
  }
  std::optional<int> decide() {
    const auto found = clocks_.decide(brokers_);
    return found ? std::optional<int>(*found / std::chrono::hours(1)) : std::nullopt;
  }
  // Three rounds of heartbeats from brokers 1 to N: the steps, a report, and its repetition.
  std::optional<int> after(int controller, const std::vector<int>& brokers) {
    brokers_.registered = brokers.size();
    brokers_.voters.clear();
    for (int round = 0; round < 3; ++round) {
      int32_t id = 0;
      for (const int hours : brokers) {
        ++id;
        if (hours != kDown) brokers_.voters.insert(BrokerId{id});
        if (hours >= 0) report(id, hours, controller);
      }
    }
    return decide();
  }
  std::optional<int> after_failover(int controller, const std::vector<int>& brokers) {
    clocks_ = {};
    return after(controller, brokers);
  }

  ClockMajority clocks_;
  ClockMajority::Brokers brokers_;
};

TEST_F(ClockMajorityTest, S64_MostBrokersDecideAndALoneOneNeedsTheController) {
  EXPECT_EQ(after_failover(1, {1}), 1);
  EXPECT_EQ(after_failover(1, {9}), std::nullopt);
  EXPECT_EQ(after_failover(9, {1, 1}), 1);
  EXPECT_EQ(after_failover(9, {9, 1}), std::nullopt);
  EXPECT_EQ(after_failover(1, {9, 1, 1}), 1);
  EXPECT_EQ(after_failover(9, {9, 1, 1}), 1) << "one machine has a broker and the controller";
  EXPECT_EQ(after_failover(9, {9, kSilent, kSilent}), std::nullopt);
  EXPECT_EQ(after_failover(1, {1, 5, 9}), std::nullopt);
}

TEST_F(ClockMajorityTest, S92_AWrongMinorityDoesNotWinWhenOtherBrokersStop) {
  EXPECT_EQ(after(1, {9, 9, 1, 1, 1}), 1);
  brokers_.wrong = {BrokerId{1}, BrokerId{2}};
  EXPECT_EQ(after(1, {9, 9, kDown, 1, kDown}), 1);
  EXPECT_EQ(after_failover(1, {9, 9, kDown, 1, kDown}), 1);
  // The new controller shares a wrong clock.
  EXPECT_EQ(after_failover(9, {9, 9, kDown, 1, kDown}), std::nullopt);
  EXPECT_EQ(after_failover(9, {9, 9, kDown, kDown, kDown}), std::nullopt);
}

TEST_F(ClockMajorityTest, TheClockThatHasNotJumpedWinsATie) {
  EXPECT_EQ(after(5, {5, 5, kDown}), 5);
  EXPECT_EQ(after(5, {1, 5, kDown}), 5);
  EXPECT_EQ(after(9, {9, 5, kDown}), 5) << "one machine has a broker and the controller";
  EXPECT_EQ(after(9, {9, 1, kDown}), std::nullopt);
}

TEST_F(ClockMajorityTest, TheRemainingBrokersAndTheControllerDecideIfAllAgree) {
  EXPECT_EQ(after(1, {1, 1, kDown, kDown, kDown}), 1);
  EXPECT_EQ(after(9, {9, 9, kDown, kDown, kDown}), 9);
  EXPECT_EQ(after(9, {5, 5, kDown, kDown, kDown}), std::nullopt);
}

TEST_F(ClockMajorityTest, TheOnlyBrokerCountsThoughItIsMarked) {
  brokers_.wrong = {BrokerId{1}};
  EXPECT_EQ(after(1, {1}), 1);
}

TEST_F(ClockMajorityTest, TimesFromBeforeASleepDecideNothing) {
  EXPECT_EQ(after(1, {1, 1, 1}), 1);
  report(1, 9, 9);
  EXPECT_EQ(decide(), std::nullopt);
  report(2, 1, 9);  // sent before the sleep
  EXPECT_EQ(decide(), std::nullopt);
  EXPECT_EQ(after(9, {9, 9, 9}), 9);
}

}  // namespace
}  // namespace barnabas::controller
