#include "broker/api/early_refusals.h"

#include <gtest/gtest.h>

#include "common/topic_names.h"

namespace barnabas::api {
namespace {

constexpr Duration kExpiry = partition::RefusedSequences::kLongest;
const Instant kFirstRefusal{std::chrono::seconds(100)};

partition::RefusedBatch refusal_of(int32_t sequence, Instant when = kFirstRefusal) {
  return {ProducerId{7}, ProducerEpoch{0}, sequence, kafka::ErrorCode::kNotLeaderOrFollower, when};
}

TEST(EarlyRefusalsTest, APartitionGetsItsOwnRefusalsOnceAndInOrder) {
  EarlyRefusals refusals;
  refusals.add("board", 0, refusal_of(10));
  refusals.add("board", 1, refusal_of(99));
  refusals.add("board", 0, refusal_of(20));
  const auto taken = refusals.take("board", 0, kFirstRefusal);
  ASSERT_EQ(taken.size(), 2U);
  EXPECT_EQ(taken[0].sequence, 10);
  EXPECT_EQ(taken[1].sequence, 20);
  EXPECT_TRUE(refusals.take("board", 0, kFirstRefusal).empty());
  EXPECT_FALSE(refusals.empty());
}

TEST(EarlyRefusalsTest, RefusalsExpire) {
  EarlyRefusals refusals;
  refusals.add("board", 0, refusal_of(10));
  refusals.add("board", 1, refusal_of(10, kFirstRefusal + kExpiry / 2));
  EXPECT_TRUE(refusals.take("board", 0, kFirstRefusal + kExpiry).empty());
  EXPECT_TRUE(refusals.take("letters", 0, kFirstRefusal + 2 * kExpiry).empty());
  EXPECT_TRUE(refusals.empty());
}

TEST(EarlyRefusalsTest, MemoryIsBounded) {
  EarlyRefusals refusals;
  refusals.add(std::string(kMaxTopicNameLength + 1, 'x'), 0, refusal_of(0));
  EXPECT_TRUE(refusals.empty());
  for (size_t i = 0; i <= EarlyRefusals::kMaxBatches; ++i) refusals.add("board", 0, refusal_of(0));
  EXPECT_EQ(refusals.take("board", 0, kFirstRefusal).size(), EarlyRefusals::kMaxBatches);
}

}  // namespace
}  // namespace barnabas::api
