#include "broker/replication/rate_limit.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

namespace barnabas::replication {
namespace {

const metadata::TopicPartition kLimited{Uuid(), PartitionIndex{0}};
const metadata::TopicPartition kUnlimited{Uuid(), PartitionIndex{1}};

// Bytes per second that so many followers get in 100 s, with a round trip of 3 ms.
double achieved_rate(int64_t rate, size_t batch_bytes, size_t followers) {
  RateLimit limit;
  limit.set_rate(kLimited, rate);
  std::vector<Instant> next(followers);
  double total = 0;
  for (;;) {
    Instant& now = *std::min_element(next.begin(), next.end());
    if (now >= Instant() + std::chrono::seconds(100)) return total / 100;
    if (!limit.is_exhausted(now)) {
      const size_t bytes =
          std::max<size_t>(limit.response_bytes(kLimited) / batch_bytes, 1) * batch_bytes;
      limit.charge(kLimited, bytes, now);
      total += static_cast<double>(bytes);
    }
    now += limit.pause(now) + std::chrono::milliseconds(3);
  }
}

TEST(RateLimit, FollowersShareTheRateWhateverTheBatchSize) {
  for (const size_t followers : {1u, 3u, 40u}) {
    for (const size_t batch : {100u, 16'000u, 1'000'000u}) {
      EXPECT_NEAR(achieved_rate(500'000, batch, followers), 500'000, 20'000)
          << followers << " followers, batches of " << batch;
    }
  }
}

TEST(RateLimit, RaisingTheRateShrinksTheDebt) {
  RateLimit limit;
  limit.set_rate(kLimited, 1);
  limit.charge(kLimited, 1'000'000, Instant());
  limit.set_rate(kLimited, 1);
  EXPECT_TRUE(limit.is_exhausted(Instant() + std::chrono::hours(1)));
  limit.set_rate(kLimited, 10'000'000);
  EXPECT_FALSE(limit.is_exhausted(Instant()));
  EXPECT_LE(limit.pause(Instant()), std::chrono::milliseconds(100));
}

TEST(RateLimit, PartitionsWithoutARateAreNotCharged) {
  RateLimit limit;
  limit.set_rate(kLimited, 1000);
  limit.charge(kUnlimited, 1'000'000, Instant());
  EXPECT_EQ(limit.pause(Instant()), Duration::zero());
  EXPECT_EQ(limit.response_bytes(kUnlimited), SIZE_MAX);
}

}  // namespace
}  // namespace barnabas::replication
