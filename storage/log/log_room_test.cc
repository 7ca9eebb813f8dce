// Room that is written ahead of records that come one at a time, so that their syncs need not make
// the file grow (LogOptions::preallocate_bytes).

#include <gtest/gtest.h>

#include "common/random.h"
#include "storage/log/testing/log_fixture.h"

namespace barnabas::storage {
namespace {

class LogRoom : public Logs {
 protected:
  LogRoom() {
    options_.segment_bytes = 100'000;
    open({});
  }
  void append_one_by_one(int records) {
    for (int i = 0; i < records; ++i) {
      append(1, 100);
      ASSERT_TRUE(flush());
    }
  }
  uint64_t file_size(int64_t base = 0) { return read_file(disk_, file(base))->size(); }
};

TEST_F(LogRoom, OneRecordAtATimeRarelyMakesTheFileGrow) {
  append_one_by_one(100);
  int grown = 0;
  for (int i = 0; i < 100; ++i) {
    const uint64_t before = file_size();
    append_one_by_one(1);
    grown += file_size() > before ? 1 : 0;
  }
  EXPECT_LE(grown, 3);
  EXPECT_GT(file_size(), log_->size_bytes());
  EXPECT_EQ(read(0, 1 << 20).size(), log_->size_bytes());
}

TEST_F(LogRoom, LargeRoundsAndTheRaftLogHaveNone) {
  append_one_by_one(8);
  append(1, 5000);
  ASSERT_TRUE(flush());
  append(1, 5000);
  ASSERT_TRUE(flush());
  EXPECT_EQ(file_size(), log_->size_bytes());
  options_.preallocate_bytes = 0;
  log_->set_options(options_);
  append_one_by_one(100);
  EXPECT_EQ(file_size(), log_->size_bytes());
}

TEST_F(LogRoom, IsGivenBackWithTheSegmentAndAtACleanStop) {
  append_one_by_one(100);
  ASSERT_GT(file_size(), log_->size_bytes());
  const uint64_t first = log_->size_bytes();
  options_.segment_bytes = 1000;
  log_->set_options(options_);
  append_one_by_one(1);
  ASSERT_GT(last_segment(), 0);
  EXPECT_EQ(file_size(), first);
  append_one_by_one(5);
  ASSERT_TRUE(log_->close().ok());
  uint64_t sum = 0;
  for (const std::string& name : names()) {
    if (const auto base = parse_offset_name(name, kLogSuffix)) sum += file_size(base->value());
  }
  EXPECT_EQ(sum, log_->size_bytes());
  open({.clean = true, .recovery_point = log_->end(), .local_start = std::nullopt});
  EXPECT_EQ(log_->end(), Offset{106});
}

TEST_F(LogRoom, IsNoTornTailAfterACrash) {
  append_one_by_one(100);
  const std::string all = read(0, 1 << 20);
  for (uint64_t seed = 0; seed < 20; ++seed) {
    ASSERT_GT(file_size(), log_->size_bytes());
    disk_.crash(*seeded_random(seed));
    open({.clean = false, .recovery_point = log_->durable_end(), .local_start = std::nullopt});
    EXPECT_EQ(log_->recovery().cut_at, kNoOffset);
    EXPECT_EQ(file_size(), log_->size_bytes());
    EXPECT_TRUE(read(0, 1 << 20).starts_with(all));
    append_one_by_one(10);
  }
}

// What was on disk once is not taken for room that nobody used.
TEST_F(LogRoom, P18_ZerosBelowTheRecoveryPointAreDamage) {
  append_one_by_one(100);
  const RecoveryHints hints{.clean = false, .recovery_point = log_->end(), .local_start = {}};
  disk_.zero_tail(file(0), file_size() - log_->size_bytes() + 50);
  EXPECT_TRUE(absl::IsDataLoss(reopen_status(hints)));
}

TEST_F(LogRoom, AFullDiskHasNoneAndGoesOn) {
  append_one_by_one(7);
  const uint64_t one = log_->size_bytes() / 7;
  const Space space = *disk_.space(kDirectory);
  disk_.set_capacity(space.total_bytes - space.free_bytes + 3 * one);
  append_one_by_one(3);
  EXPECT_EQ(file_size(), log_->size_bytes());
  disk_.set_capacity(uint64_t{1} << 30);
  append_one_by_one(50);
  EXPECT_GT(file_size(), log_->size_bytes());
}

}  // namespace
}  // namespace barnabas::storage
