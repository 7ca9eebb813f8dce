#include "broker/health/latency_window.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "common/random.h"

namespace barnabas::health {
namespace {

using std::chrono::milliseconds;

class LatencyWindowTest : public ::testing::Test {
 protected:
  static constexpr Duration kNone = Duration::zero();

  void complete(int ms, size_t times = 1) {
    while (times-- > 0) window_.sample(milliseconds(ms), kNone, kNone);
  }
  void hang(int ticks) {
    for (int i = 1; i <= ticks; ++i) window_.sample(std::nullopt, i * kSampleEvery, kNone);
  }
  proto::HealthReport::Latency summary() const { return window_.summary().value(); }

  LatencyWindow window_;
};

TEST_F(LatencyWindowTest, NothingMeasuredIsUnknown) {
  for (int i = 0; i < 20; ++i) window_.sample(std::nullopt, kNone, kNone);
  complete(1, LatencyWindow::kShortSamples - 1);
  EXPECT_FALSE(window_.summary().has_value());
  window_.sample(std::nullopt, kNone, kNone);
  EXPECT_EQ(summary().least(), 1000U) << "the last latency holds between probes";
}

TEST_F(LatencyWindowTest, AHangCountsWhileItLastsAndIsOneOperation) {
  complete(1, 40);
  hang(7);
  EXPECT_EQ(summary().least(), 1000U);
  EXPECT_TRUE(window_.is_suspect());
  complete(1, 40);
  hang(8);
  EXPECT_EQ(summary().least(), 250'000U);
  EXPECT_TRUE(summary().stuck());
  complete(2100);
  complete(1);
  EXPECT_EQ(summary().least(), 1000U);
  EXPECT_EQ(summary().median(), 1000U);
  EXPECT_EQ(summary().repeated(), 1000U);
  EXPECT_EQ(summary().peak(), 2'100'000U);
  EXPECT_FALSE(summary().stuck());
}

TEST_F(LatencyWindowTest, APauseOfThisProcessDoesNotCount) {
  complete(1, 8);
  window_.sample(milliseconds(3001), milliseconds(3000), milliseconds(3000));
  EXPECT_EQ(summary().peak(), 1000U);
}

TEST_F(LatencyWindowTest, FourLateOperationsAreRepeatedUntilTheyAge) {
  for (const uint32_t expected : {1000U, 1000U, 1000U, 210'000U}) {
    complete(1, 8);
    complete(210);
    EXPECT_EQ(summary().repeated(), expected);
  }
  complete(1, 13);
  EXPECT_EQ(summary().repeated(), 1000U);
}

TEST_F(LatencyWindowTest, FourSeparateStallsAreRecurringUntilTheyAge) {
  complete(2000, 40);
  EXPECT_EQ(summary().recurring(), 0U) << "a lasting delay is one stall";
  for (const uint32_t expected : {0U, 0U, 1'500'000U}) {
    complete(1, 12);
    hang(6);
    EXPECT_EQ(summary().recurring(), expected);
  }
  complete(1, LatencyWindow::kStallSamples - 1);
  EXPECT_EQ(summary().recurring(), 0U);
  EXPECT_EQ(summary().peak(), 1000U);
  EXPECT_EQ(summary().longest(), 1'500'000U);
}

TEST_F(LatencyWindowTest, ASteadyLatencyNeedsNineSamplesInTen) {
  complete(1, 60);
  complete(80, 53);
  EXPECT_EQ(summary().steady(), 1000U);
  complete(80);
  EXPECT_EQ(summary().steady(), 80'000U);
}

TEST_F(LatencyWindowTest, TheSummaryIsOrderedForAnySamples) {
  const auto random = seeded_random(79);
  const auto any = [&] { return Duration(int64_t{1} << random->below(40)); };
  complete(1, 8);
  for (int i = 0; i < 2000; ++i) {
    const std::optional<Duration> completed =
        random->chance(50) ? std::optional(any()) : std::nullopt;
    const Duration waiting = any();
    window_.sample(completed, waiting, any());
    const proto::HealthReport::Latency now = summary();
    ASSERT_LE(now.least(), now.mean());
    ASSERT_LE(std::max({now.mean(), now.median(), now.repeated()}), now.peak());
  }
}

}  // namespace
}  // namespace barnabas::health
