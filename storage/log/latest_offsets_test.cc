#include "storage/log/latest_offsets.h"

#include <gtest/gtest.h>

#include <string>

namespace barnabas::storage {
namespace {

TEST(LatestOffsets, AMebibyteHoldsTheSameNumberOfKeysOfAnyLength) {
  constexpr size_t kBytes = size_t{1} << 20;
  for (const size_t length : {36, 360}) {
    const auto key = [&](int64_t number) {
      return std::string(length, 'k') + std::to_string(number);
    };
    LatestOffsets latest(kBytes);
    int64_t keys = 0;
    for (; !latest.full(); ++keys) latest.add(key(keys), Offset{keys});
    EXPECT_GT(keys, 35'900);
    EXPECT_LE(latest.memory_bytes(), kBytes);
    for (int64_t i = 0; i < keys; i += 7) {
      ASSERT_TRUE(latest.replaced(key(i), Offset{i - 1})) << i;
      ASSERT_FALSE(latest.replaced(key(i), Offset{i})) << i;
      ASSERT_FALSE(latest.replaced(key(keys + i), kNoOffset)) << i;
    }
  }
}

TEST(LatestOffsets, FewKeysTakeLittleOfALargeBuffer) {
  LatestOffsets latest(size_t{128} << 20);
  EXPECT_FALSE(latest.replaced("", Offset{0}));
  for (int i = 0; i < 1000; ++i) latest.add(std::string(i % 10, '\0'), Offset{i});
  EXPECT_LT(latest.memory_bytes(), size_t{64} << 10);
  EXPECT_TRUE(latest.replaced("", Offset{989}));
  EXPECT_FALSE(latest.replaced("", Offset{990}));
}

TEST(LatestOffsets, AFullTableTakesTheRestOfABatch) {
  LatestOffsets latest(1);
  EXPECT_FALSE(latest.full());
  for (int i = 0; i < 1000; ++i) latest.add(std::to_string(i), Offset{i + 1});
  EXPECT_TRUE(latest.full());
  for (int i = 0; i < 1000; ++i) ASSERT_TRUE(latest.replaced(std::to_string(i), Offset{i})) << i;
}

}  // namespace
}  // namespace barnabas::storage
