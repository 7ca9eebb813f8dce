#include "broker/mirror/core/continuation.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "common/random.h"
#include "kafka/records/batch.h"
#include "kafka/records/builder.h"

namespace barnabas::mirror {
namespace {

using Flaw = Continuation::Flaw;

std::string batch_at(int64_t base, int64_t count, int32_t epoch = 0) {
  kafka::BatchBuilder builder({.base_offset = Offset{base}, .leader_epoch = LeaderEpoch{epoch}});
  for (int64_t i = 0; i < count; ++i) builder.append(1000, "key", "value");
  return builder.finish();
}

Continuation continued(const std::string& records, int64_t end) {
  return continue_log(records, Offset{end}, Offset{0}, Offset{end});
}

// Appends the batches with records to `kept`. False if they do not follow `end` without a gap.
bool take_batches(const Continuation& next, Offset& end, std::vector<std::string>& kept) {
  kafka::BatchStream stream(next.batches.view());
  while (const auto batch = stream.next()) {
    if (batch->base_offset() != end || !batch->crc_matches()) return false;
    end = batch->next_offset();
    if (batch->record_count() > 0) kept.emplace_back(batch->bytes());
  }
  return stream.rest().empty() && end == next.end;
}

TEST(ContinuationTest, S55_AnyLogWithGapsIsCopiedWholeFromResponsesThatEndAnywhere) {
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    const auto random = seeded_random(seed);
    const auto between = [&](int64_t low, int64_t high) {
      return low + static_cast<int64_t>(random->below(static_cast<uint64_t>(high - low + 1)));
    };
    std::vector<std::string> source;
    int64_t source_end = 0;
    for (int32_t i = 0; i < 20; ++i) {
      if (random->chance(30)) source_end += between(1, 50);
      if (random->chance(3)) source_end += between(1, int64_t{1} << 33);
      const int64_t count = between(1, 5);
      source.push_back(batch_at(source_end, count, i / 4));
      source_end += count;
    }
    std::vector<std::string> copy;
    Offset end{0};
    for (int fetches = 0; end.value() < source_end; ++fetches) {
      ASSERT_LT(fetches, 200) << "seed " << seed;
      std::string response;
      for (size_t i = copy.size(); i < source.size(); ++i) response += source[i];
      response.resize(
          static_cast<size_t>(between(std::ssize(source[copy.size()]), std::ssize(response))));
      const Continuation next = continued(response, end.value());
      ASSERT_EQ(next.flaw, Flaw::kNone) << "seed " << seed;
      ASSERT_LE(distance(end, next.end), INT32_MAX) << "seed " << seed;
      ASSERT_TRUE(take_batches(next, end, copy)) << "seed " << seed;
    }
    ASSERT_EQ(copy, source) << "seed " << seed;
  }
}

TEST(ContinuationTest, NothingIsTakenFromADamagedBatchOn) {
  const std::string sound = batch_at(0, 2);
  std::string records = sound + batch_at(2, 2);
  records.back() ^= 1;
  records += batch_at(4, 2);
  const Continuation next = continued(records, 0);
  EXPECT_EQ(next.flaw, Flaw::kDamaged);
  EXPECT_EQ(next.batches.view(), sound);
}

TEST(ContinuationTest, NamesWhatCannotContinueTheLog) {
  EXPECT_EQ(continued(batch_at(0, 5), 3).flaw, Flaw::kOverlaps);
  EXPECT_EQ(continued(batch_at(kMaxGapOffsets + 1, 1), 0).flaw, Flaw::kTooFar);
  EXPECT_EQ(continued(batch_at(-5, 1), 0).flaw, Flaw::kDamaged);
  std::string old = batch_at(0, 1);
  old[kafka::kBatchStampSize] = 1;
  EXPECT_EQ(continued(old, 0).flaw, Flaw::kOldFormat);
}

TEST(ContinuationTest, OnlyAGapAboveTheOriginLacksRecords) {
  const std::string records = batch_at(10, 1);
  EXPECT_FALSE(continue_log(records, Offset{0}, Offset{10}, Offset{0}).lacks_records);
  EXPECT_TRUE(continue_log(records, Offset{0}, Offset{9}, Offset{0}).lacks_records);
}

}  // namespace
}  // namespace barnabas::mirror
