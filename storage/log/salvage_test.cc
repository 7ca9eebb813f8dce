#include "storage/log/salvage.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "common/random.h"
#include "storage/log/testing/log_fixture.h"

namespace barnabas::storage {
namespace {

auto reader_of(const std::string& bytes) {
  return [&bytes](uint64_t at, absl::Span<char> into) -> absl::StatusOr<size_t> {
    return at >= bytes.size() ? 0 : bytes.copy(into.data(), into.size(), at);
  };
}

TEST(Salvage, ABatchWithAnyFlippedBitIsMeasuredAndNotTorn) {
  const std::string batch = stored(client_batch(3, std::string(200, 'v')), 1000, 2);
  for (const size_t zeros : {0U, 700U}) {
    for (size_t bit = 0; bit < batch.size() * 8; ++bit) {
      std::string bytes = std::string(300, 'x') + batch + std::string(zeros, '\0');
      char& byte = bytes[300 + bit / 8];
      byte = static_cast<char>(byte ^ (1 << bit % 8));
      const auto found = measure_damaged_batch(reader_of(bytes), {300, Offset{1000}}, bytes.size());
      ASSERT_TRUE(found->has_value()) << bit;
      ASSERT_EQ((*found)->end, (Boundary{300 + batch.size(), Offset{1003}})) << bit;
    }
  }
}

TEST(Salvage, AnyMixtureOfLostSectorsIsTorn) {
  for (uint64_t seed = 0; seed < 2000; ++seed) {
    const auto random = seeded_random(seed);
    const uint64_t at = random->below(1024);
    const std::string whole =
        std::string(at, 'x') +
        stored(client_batch(1, std::string(random->below(1500), 'v')), 300, 2);
    std::string bytes = whole;
    for (size_t i = at; i < bytes.size(); i = (i / 512 + 1) * 512) {
      const size_t count = std::min(512 - i % 512, bytes.size() - i);
      if (random->chance(40)) bytes.replace(i, count, count, '\0');
    }
    if (random->chance(20)) bytes.resize(at + random->below(bytes.size() - at));
    if (bytes == whole) continue;
    ASSERT_TRUE(looks_torn(reader_of(bytes), {at, Offset{300}}, bytes.size()).value()) << seed;
  }
}

TEST(Salvage, ABatchInsideATornRecordDoesNotContinueTheLog) {
  const std::string inner = stored(client_batch(1, "inner"), 11, 0);
  std::string bytes = stored(client_batch(1, inner + std::string(100, '\0')), 10, 0);
  bytes.resize(bytes.size() - 50);
  const auto found = find_batch_after(reader_of(bytes), {0, Offset{10}}, bytes.size(),
                                      [](Offset, LeaderEpoch) { return true; });
  EXPECT_FALSE(found->has_value());
}

using LogSalvage = Logs;

TEST_F(LogSalvage, ALogIsTruncatedBeforeInsideAndBehindAGap) {
  for (int i = 0; i < 5; ++i) append(2, 20);
  ASSERT_TRUE(flush());
  const size_t size = read(0, 1).size();
  log_.reset();
  disk_.flip_bit(file(0), 2 * size + 70, 0);
  const MemoryDisk::Image image = disk_.image();
  for (const auto& [to, end] : {std::pair(2, 2), std::pair(5, 4), std::pair(8, 8)}) {
    log_.reset();
    disk_.restore(image);
    open({.keep_gaps = true});
    ASSERT_EQ(log_->end(), Offset{10});
    ASSERT_TRUE(log_->truncate(Offset{to}).ok());
    EXPECT_EQ(log_->end(), Offset{end});
    append(1, 20, 1);
    EXPECT_EQ(log_->next_gap(Offset{0}).has_value(), to == 8);
    EXPECT_FALSE(read(end).empty());
    EXPECT_FALSE(read(0).empty());
  }
}

// The largest timestamp is neither in the first nor in the last batches.
TEST_F(LogSalvage, NoDamageToATimeIndexMakesASegmentLookOlder) {
  for (const int64_t timestamp : {1000, 2000, 3000, 9000, 4000, 5000}) {
    const std::string batch = client_batch({timestamp - 1, timestamp}, std::string(30, 'v'));
    ASSERT_TRUE(log_->append_as_leader(batch, LeaderEpoch{0}, wall(0)).ok());
  }
  ASSERT_TRUE(flush());
  for (const bool closed : {false, true}) {
    if (closed) {
      ASSERT_TRUE(log_->roll_now().ok());
      append(1);
    }
    ASSERT_TRUE(log_->close().ok());
    const std::string path = file(0, kTimeIndexSuffix);
    const std::string sound = *read_file(disk_, path);
    for (size_t i = 0; i < sound.size() * 9; ++i) {
      ASSERT_TRUE(replace_file(disk_, path, sound).ok());
      if (i % 9 == 8) {
        disk_.cut_tail(path, i / 9 + 1);
      } else {
        disk_.flip_bit(path, i / 9, static_cast<int>(i % 9));
      }
      open({.clean = true});
      ASSERT_EQ(*log_->retention_start({.keep_ms = 1000}, Offset{12}, wall(9500)), Offset{0}) << i;
      for (const auto& [asked, offset] :
           {std::pair(1500, 2), std::pair(3000, 5), std::pair(4500, 6)}) {
        ASSERT_EQ(log_->find_timestamp(asked, log_->end())->value().offset, Offset{offset}) << i;
      }
    }
  }
}

}  // namespace
}  // namespace barnabas::storage
