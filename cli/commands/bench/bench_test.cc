#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "cli/commands/bench/meter.h"
#include "cli/commands/bench/payloads.h"
#include "cli/commands/bench/report.h"
#include "common/random.h"

namespace barnabas::cli::bench {
namespace {

using std::chrono::milliseconds;
using Pieces = std::vector<std::string>;

Instant at_ms(int64_t ms) { return Instant(milliseconds(ms)); }

TEST(LatencyHistogram, PercentilesAreCloseAboveThoseOfTheSortedValues) {
  for (uint64_t seed = 0; seed < 50; ++seed) {
    const auto random = seeded_random(seed);
    LatencyHistogram histogram;
    std::vector<int64_t> values(1 + random->below(3000));
    for (int64_t& value : values) {
      value = static_cast<int64_t>(random->below(uint64_t{1} << random->below(40)));
      histogram.add(Duration(value));
    }
    std::ranges::sort(values);
    for (const int per_mille : {1, 500, 950, 990, 999, 1000}) {
      const size_t rank = (values.size() * static_cast<size_t>(per_mille) + 999) / 1000;
      const double exact = static_cast<double>(values[rank - 1]) / 1000;
      EXPECT_GE(histogram.percentile_ms(per_mille), exact) << seed;
      EXPECT_LE(histogram.percentile_ms(per_mille), exact * (1 + 1.0 / 256)) << seed;
    }
    EXPECT_EQ(histogram.max_ms(), static_cast<double>(values.back()) / 1000);
  }
}

TEST(LatencyHistogram, EmptyAndNegativeAreZero) {
  LatencyHistogram histogram;
  EXPECT_EQ(histogram.mean_ms(), 0);
  EXPECT_EQ(histogram.percentile_ms(990), 0);
  histogram.add(Duration(-5));
  histogram.add(milliseconds(4));
  EXPECT_EQ(histogram.percentile_ms(500), 0);
  EXPECT_EQ(histogram.mean_ms(), 2);
}

TEST(Meter, SteadyStateStartsWhenItsFirstRecordIsSent) {
  Meter meter(at_ms(0), {});
  meter.add(10, Stamp::unpack(Stamp{at_ms(300), true}.pack()), at_ms(310));
  meter.add(10, Stamp::unpack(Stamp{at_ms(0), false}.pack()), at_ms(320));
  meter.add(10, {at_ms(200), true}, at_ms(330));
  const Totals totals = meter.totals(at_ms(400));
  EXPECT_EQ(totals.all.records, 3);
  EXPECT_EQ(totals.all.latency.max_ms(), 320);
  ASSERT_TRUE(totals.steady.has_value());
  EXPECT_EQ(totals.steady->bytes, 20);
  EXPECT_EQ(totals.steady->latency.max_ms(), 130);
  EXPECT_EQ(totals.steady->records_per_second(), 10);
}

TEST(Meter, ReportsEachRecordInOneInterval) {
  using Intervals = std::vector<std::pair<int64_t, double>>;
  for (const bool when_idle : {true, false}) {
    Intervals seen;
    Meter meter(at_ms(0), {milliseconds(1000), when_idle, [&](const Measurement& m, const Totals&) {
                             seen.emplace_back(m.records, to_seconds(m.elapsed));
                           }});
    meter.add(1);
    meter.tick(at_ms(999));
    meter.add(1);
    meter.tick(at_ms(1000));
    meter.tick(at_ms(2000));
    meter.add(1);
    meter.tick(at_ms(3000));
    EXPECT_EQ(seen, (when_idle ? Intervals{{2, 1}, {0, 1}, {1, 1}} : Intervals{{2, 1}, {1, 2}}));
  }
}

TEST(Payloads, RandomValuesAreDistinctCapitalLetters) {
  const Payloads next = random_payloads(100'003);
  std::set<std::string> seen;
  for (int i = 0; i < 60; ++i) seen.emplace(next({}));  // more than the pool holds
  EXPECT_EQ(seen.size(), 60U);
  const std::string& value = *seen.begin();
  EXPECT_EQ(value.size(), 100'003U);
  const std::set<char> letters(value.begin(), value.end());
  EXPECT_EQ(std::string(letters.begin(), letters.end()), "ABCDEFGHIJKLMNOPQRSTUVWXYZ");
}

TEST(Payloads, AFileIsSplitAtARegularExpression) {
  EXPECT_EQ(*split_payloads("\na\n\nb\n", "\\n"), (Pieces{"a", "", "b"}));
  EXPECT_EQ(*split_payloads("a,;b\n,c", "[,;]+"), (Pieces{"a", "b\n", "c"}));
  EXPECT_FALSE(split_payloads("", "\n").ok());
  EXPECT_FALSE(split_payloads("\n", "\n").ok());
  EXPECT_FALSE(split_payloads("a", "(").ok());
  EXPECT_FALSE(split_payloads("a", "x*").ok());
  EXPECT_FALSE(read_payloads(testing::TempDir(), "\n").ok());
  EXPECT_FALSE(read_payloads(testing::TempDir() + "/missing", "\n").ok());
}

TEST(Report, AnEmptyMeasurementIsValidJson) {
  EXPECT_EQ(Report("a\"b", 2).add("consume", Measurement()).json(),
            R"({"topic":"a\"b","failed":2,"results":[{"test":"consume","records":0,"bytes":0,)"
            R"("seconds":0.000000,"rebalance_seconds":0.000000,"records_per_second":0.000000,)"
            R"("bytes_per_second":0.000000,"latency_ms":null}]})");
}

}  // namespace
}  // namespace barnabas::cli::bench
