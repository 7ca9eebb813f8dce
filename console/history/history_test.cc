#include "console/history/history.h"

#include <absl/strings/str_cat.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>

#include "common/random.h"
#include "console/history/estimate.h"

namespace barnabas::console {
namespace {

Instant sample_time(size_t number) {
  return Instant() + static_cast<int64_t>(number) * kSampleInterval;
}
ChartSubject charted_topic(size_t number) {
  return {ChartSubject::Kind::kTopic, absl::StrCat(number)};
}

TEST(ChartHistory, HasRatesOfTheSamePartitionsForTheirUserOnly) {
  History history;
  size_t samples = 0;
  for (const LogTotals& totals : {LogTotals{0, 0, 0, 1}, LogTotals{0, 50, 1000, 1},
                                  LogTotals{10, 70, 2000, 1}, LogTotals{10, 900, 9000, 2}}) {
    history.add("alice", {sample_time(samples++), {{charted_topic(1), totals}}});
  }
  const auto points = history.points("alice", charted_topic(1), sample_time(samples));
  ASSERT_EQ(points.size(), 3u);
  EXPECT_EQ(points[0].reading.first, 5);
  EXPECT_EQ(points[0].reading.second, 100);
  EXPECT_EQ(points[1].reading.first, 2);
  EXPECT_TRUE(std::isnan(points[1].reading.second));
  EXPECT_TRUE(std::isnan(points[2].reading.first));
  EXPECT_TRUE(history.points("bob", charted_topic(1), sample_time(samples)).empty());
  EXPECT_TRUE(
      history.points("alice", charted_topic(1), sample_time(samples) + kHistorySpan).empty());
}

TEST(ChartHistory, AViewOfGroupsCountsForItsUserAndForALimitedTime) {
  History history;
  history.note_view_of_groups("alice", sample_time(0));
  EXPECT_TRUE(history.has_viewed_groups("alice", sample_time(1)));
  EXPECT_FALSE(history.has_viewed_groups("bob", sample_time(1)));
  EXPECT_FALSE(history.has_viewed_groups("alice", sample_time(1) + kHistorySpan));
}

TEST(ChartHistory, KeepsTheClusterAndTheBusyTopicsBeyondItsLimit) {
  History history;
  const size_t busy = kMaxSeries + 5;
  for (size_t round = 0; round < 4; ++round) {
    Sample sample{sample_time(round), {{{}, {}}}};
    for (size_t i = 0; i <= busy; ++i) {
      sample.logs.push_back({charted_topic(i), {.end = i == busy && round >= 2 ? 10 : 0}});
    }
    history.add("", sample);
  }
  EXPECT_EQ(history.points("", {}, sample_time(4)).size(), 3u);
  const auto points = history.points("", charted_topic(busy), sample_time(4));
  ASSERT_GE(points.size(), 2u);
  EXPECT_EQ(points[points.size() - 2].reading.first, 1);
}

TEST(ChartHistory, StaysWithinItsLimitsForAnyUsersAndNames) {
  const auto random = seeded_random(1);
  History history;
  constexpr size_t kUsers = kMaxSampledUsers + 3;
  constexpr size_t kNames = 600;
  constexpr size_t kRounds = 2 * kMaxSeriesPoints;
  // All at one time, so that no limit is met by age.
  for (size_t round = 0; round < kRounds; ++round) {
    Sample sample{sample_time(1) + std::chrono::milliseconds(round)};
    for (size_t i = 0; i < 100; ++i) {
      sample.lags.push_back({charted_topic(i < 5 ? 0 : random->below(kNames)), {1, 1}});
    }
    history.add(absl::StrCat(round % 2 == 0 ? 0 : random->below(kUsers)), sample);
  }
  size_t users = 0;
  size_t series = 0;
  size_t longest = 0;
  for (size_t user = 0; user < kUsers; ++user) {
    const size_t before = series;
    for (size_t name = 0; name < kNames; ++name) {
      const size_t size =
          history.points(absl::StrCat(user), charted_topic(name), sample_time(2)).size();
      series += size > 0 ? 1 : 0;
      longest = std::max(longest, size);
    }
    users += series > before ? 1 : 0;
  }
  EXPECT_EQ(users, kMaxSampledUsers);
  EXPECT_LE(series, kMaxSeries);
  EXPECT_EQ(longest, kMaxSeriesPoints);
}

// A partition that took ten records a second until second 90, and has kept those from `start` on.
std::vector<double> estimated_rates(size_t partitions, int64_t start,
                                    kafka::ErrorCode code = kafka::ErrorCode::kNone) {
  const auto offsets_at = [&](int64_t time) {
    const int64_t first = time >= 90'000 ? -1 : std::max(start, time / 100);
    const int64_t offset = time == client::kAtStart ? start : time == client::kAtEnd ? 900 : first;
    return client::Result<std::map<client::TopicPartition, client::OffsetAnswer>>(
        std::map<client::TopicPartition, client::OffsetAnswer>{{{"a", 0}, {offset, code}}});
  };
  std::vector<double> rates;
  for (const Estimate& estimate : estimate_throughput(partitions, offsets_at, 0, 120'000)) {
    rates.push_back(estimate.records_per_second);
  }
  return rates;
}

TEST(ThroughputEstimate, CountsRecordsByTheirTimestampsWithinALimitOfLookups) {
  using Rates = std::vector<double>;
  EXPECT_EQ(estimated_rates(1, 0), (Rates{10, 10, 10, 0}));
  EXPECT_EQ(estimated_rates(1, 400), (Rates{10, 0}));
  EXPECT_EQ(estimated_rates(kMaxEstimateLookups / 3, 0), (Rates{10, 5}));
  EXPECT_EQ(estimated_rates(kMaxEstimateLookups / 2, 0), Rates());
  EXPECT_EQ(estimated_rates(1, 0, /*code=*/kafka::ErrorCode::kNotLeaderOrFollower), Rates());
}

}  // namespace
}  // namespace barnabas::console
