#include "controller/brokers/clock_majority.h"

#include <gtest/gtest.h>

#include <vector>

namespace barnabas::controller {
namespace {

// In hours. -1: the broker has not reported.
std::optional<int> majority_of(int controller, const std::vector<int>& brokers) {
  ClockMajority clocks;
  std::set<BrokerId> voters;
  for (const int hours : brokers) {
    const BrokerId id{static_cast<int32_t>(voters.size())};
    voters.insert(id);
    if (hours >= 0) clocks.report(id, std::chrono::hours(hours), std::chrono::hours(controller));
  }
  const auto found = clocks.majority(voters);
  return found ? std::optional<int>(*found / std::chrono::hours(1)) : std::nullopt;
}

TEST(ClockMajority, S64_BrokersVoteAndALoneOneNeedsTheController) {
  EXPECT_EQ(majority_of(1, {1}), 1);
  EXPECT_EQ(majority_of(1, {9}), std::nullopt);
  EXPECT_EQ(majority_of(9, {1, 1}), 1);
  EXPECT_EQ(majority_of(9, {9, 1}), std::nullopt);
  EXPECT_EQ(majority_of(1, {9, 1, 1}), 1);
  EXPECT_EQ(majority_of(9, {9, 1, 1}), 1) << "one machine has a broker and the controller";
  EXPECT_EQ(majority_of(9, {9, -1, -1}), std::nullopt);
  EXPECT_EQ(majority_of(1, {1, 5, 9}), std::nullopt);
}

TEST(ClockMajority, TimesFromBeforeASleepOutvoteNobody) {
  const std::set<BrokerId> all = {BrokerId{1}, BrokerId{2}, BrokerId{3}};
  const std::chrono::hours before{1}, after{9};
  ClockMajority clocks;
  for (const BrokerId id : all) clocks.report(id, before, before);
  clocks.report(BrokerId{1}, after, after);
  EXPECT_EQ(clocks.majority(all), std::nullopt);
  clocks.report(BrokerId{2}, after, after);
  EXPECT_NE(clocks.majority(all), before);
  clocks.report(BrokerId{3}, after, after);
  for (const BrokerId id : all) clocks.report(id, after, after);
  EXPECT_EQ(clocks.majority(all), after);
}

}  // namespace
}  // namespace barnabas::controller
