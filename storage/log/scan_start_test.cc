#include <gtest/gtest.h>

#include "storage/log/testing/log_fixture.h"

namespace barnabas::storage {
namespace {

// One segment of 2,000 batches of about 1 KB. Batch i has offset i and timestamp 1000 + i.
class SavedIndex : public Logs {
 protected:
  static constexpr int kBatches = 2000;
  static constexpr uint64_t kAll = uint64_t{kBatches} * 1000;

  SavedIndex() {
    options_.segment_bytes = int64_t{1} << 30;
    open({});
    add(kBatches);
    EXPECT_TRUE(log_->save_index(1).ok());
    flush();
  }

  void add(int batches, int32_t epoch = 0, int64_t first_timestamp = 1000) {
    for (int i = 0; i < batches; ++i) {
      const std::string batch = record_at(first_timestamp + log_->end().value(), value_);
      ASSERT_TRUE(log_->append_as_leader(batch, LeaderEpoch{epoch}, wall(1000)).ok());
    }
  }

  // Kills the process. Returns how many bytes the start reads.
  uint64_t restart(int64_t recovery_point = kBatches) {
    log_.reset();
    disk_.kill();
    const uint64_t before = disk_.bytes_read();
    open({.recovery_point = Offset{recovery_point}, .least_skipped_bytes = 10'000});
    return disk_.bytes_read() - before;
  }

  int64_t offset_at(int64_t timestamp) {
    return log_->find_timestamp(timestamp, log_->end()).value().value().offset.value();
  }

  const std::string value_ = std::string(1000, 'v');
};

TEST_F(SavedIndex, ARestartReadsOnlyTheEndOfTheSegment) {
  add(20);
  EXPECT_LT(restart(), kAll / 10);
  EXPECT_EQ(log_->end(), Offset{kBatches + 20});
  EXPECT_EQ(read(700, 1), stored(record_at(1700, value_), 700, 0));
  EXPECT_EQ(offset_at(1700), 700);
  EXPECT_EQ(offset_at(1000 + kBatches + 10), kBatches + 10);
}

TEST_F(SavedIndex, LaterSavesExtendTheFiles) {
  add(kBatches);
  ASSERT_TRUE(log_->save_index(10 * kAll).ok());
  flush();
  EXPECT_GT(restart(2 * kBatches), kAll) << "the segment had not grown enough for a save";
  ASSERT_TRUE(log_->save_index(1).ok());
  add(kBatches);
  ASSERT_TRUE(log_->save_index(kAll).ok());
  flush();
  EXPECT_LT(restart(3 * kBatches), kAll / 5);
  EXPECT_EQ(offset_at(5500), 4500);
}

TEST_F(SavedIndex, DamageAboveTheRecoveryPointIsStillCutOff) {
  const uint64_t batch = record_at(0, value_).size();
  disk_.flip_bit(file(0), 1500 * batch + 500, 1);
  restart(1400);
  EXPECT_EQ(log_->end(), Offset{1500});
}

TEST_F(SavedIndex, AReadFindsDamageThatTheStartHasSkipped) {
  disk_.flip_bit(file(0), 100 * record_at(0, value_).size() + 500, 1);
  restart();
  EXPECT_EQ(log_->end(), Offset{kBatches});
  EXPECT_TRUE(absl::IsDataLoss(log_->read(Offset{100}, 1, log_->end(), true).status()));
}

TEST_F(SavedIndex, AShortTimeIndexMovesTheScanBack) {
  disk_.cut_tail(file(0, kTimeIndexSuffix), 12 * kBatches / 2 + 5);
  const uint64_t bytes = restart();
  EXPECT_GT(bytes, kAll / 2);
  EXPECT_LT(bytes, kAll);
  EXPECT_EQ(offset_at(2900), 1900);
}

TEST_F(SavedIndex, TornIndexesAreIgnored) {
  for (const std::string_view suffix : {kOffsetIndexSuffix, kTimeIndexSuffix}) {
    disk_.zero_tail(file(0, suffix), 4);
    EXPECT_GT(restart(), kAll) << suffix;
    EXPECT_EQ(offset_at(2999), 1999);
    ASSERT_TRUE(log_->save_index(1).ok());
  }
}

TEST_F(SavedIndex, AnIndexOfBatchesThatWereCutOffIsIgnored) {
  disk_.cut_tail(file(0), 1000 * record_at(0, value_).size());
  restart(1000);
  add(1000, 0, 500'000);  // at the same offsets and positions
  flush();
  restart();
  EXPECT_EQ(offset_at(501'500), 1500);
  EXPECT_EQ(offset_at(2500), 1000);
}

TEST_F(SavedIndex, AnEpochThatTheCheckpointLacksIsFoundByAFullScan) {
  const std::string epochs = std::string(kDirectory) + "/leader-epoch-checkpoint";
  const std::string old_epochs = read_file(disk_, epochs).value();
  add(100, 3);
  ASSERT_TRUE(log_->save_index(1).ok());
  flush();
  ASSERT_TRUE(replace_file(disk_, epochs, old_epochs).ok());
  EXPECT_GT(restart(kBatches + 100), kAll);
  EXPECT_EQ(log_->epoch_end(LeaderEpoch{0}).end, Offset{kBatches});
}

}  // namespace
}  // namespace barnabas::storage
