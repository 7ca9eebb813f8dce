#include "cli/commands/records/consume_limits.h"

#include <gtest/gtest.h>

namespace barnabas::cli {
namespace {

class ConsumeLimitsTest : public testing::Test {
 protected:
  using Reason = ConsumeStop::Reason;
  using enum ConsumeProgress::Polled;

  static ConsumeProgress::Time at(int seconds) {
    return ConsumeProgress::Time(std::chrono::seconds(seconds));
  }
  // Two partitions, and a timeout of 10 s.
  static ConsumeProgress start(const ConsumeLimits& limits) {
    return {limits, 2, std::chrono::seconds(10), at(0)};
  }
};

TEST_F(ConsumeLimitsTest, ExitAtEndSkipsLaterRecordsAndWaitsForEveryPartition) {
  ConsumeProgress progress = start({.exit_at_end = true});
  EXPECT_TRUE(progress.on_record(0, 4, 5));
  EXPECT_FALSE(progress.on_record(0, 5, 5));
  EXPECT_FALSE(progress.before_poll(at(1)).has_value());
  EXPECT_EQ(progress.after_poll(kRecord, at(11)).value().reason, Reason::kTimedOut);
  progress.on_end(1);
  EXPECT_EQ(progress.before_poll(at(2)).value().reason, Reason::kDone);
}

TEST_F(ConsumeLimitsTest, ATimeoutTellsTooFewRecordsFromUnreadOnes) {
  ConsumeProgress progress = start({.count = 2, .times_out = true});
  progress.on_printed(at(5));
  progress.on_end(0);
  EXPECT_FALSE(progress.after_poll(kNothing, at(15)).has_value());
  EXPECT_FALSE(progress.after_poll(kRecord, at(16)).has_value());
  EXPECT_EQ(progress.after_poll(kNothing, at(16)).value().reason, Reason::kTimedOut);
  progress.on_end(1);
  EXPECT_EQ(progress.after_poll(kEvent, at(16)).value().reason, Reason::kTooFew);
  progress.on_printed(at(16));
  EXPECT_EQ(progress.before_poll(at(16)).value().reason, Reason::kDone);
}

TEST_F(ConsumeLimitsTest, AfterItsDurationItPrintsNothingButNeedsEveryPartition) {
  ConsumeProgress progress = start({.duration = std::chrono::seconds(3)});
  progress.on_end(0);
  EXPECT_FALSE(progress.before_poll(at(8)).has_value());
  EXPECT_EQ(progress.before_poll(at(9)).value().unread, 1U);
  EXPECT_FALSE(progress.on_record(1, 0, std::nullopt));
  EXPECT_EQ(progress.before_poll(at(9)).value().reason, Reason::kDone);
}

TEST_F(ConsumeLimitsTest, IdlenessEndsItOnlyAtTheEndOfEveryPartition) {
  ConsumeProgress progress = start({.idle = std::chrono::seconds(1)});
  progress.on_end(0);
  EXPECT_FALSE(progress.after_poll(kNothing, at(2)).has_value());
  EXPECT_EQ(progress.after_poll(kNothing, at(11)).value().reason, Reason::kUnread);
  progress.on_end(1);
  EXPECT_FALSE(progress.after_poll(kNothing, at(1)).has_value());
  EXPECT_EQ(progress.after_poll(kNothing, at(2)).value().reason, Reason::kDone);
}

}  // namespace
}  // namespace barnabas::cli
