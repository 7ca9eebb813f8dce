// Reads that go to a segment's file: their results, and what they cost.

#include <gtest/gtest.h>

#include "storage/log/resources.h"
#include "storage/log/testing/log_fixture.h"

namespace barnabas::storage {
namespace {

class LogFileReads : public Logs {
 protected:
  LogFileReads() {
    options_.segment_bytes = 64 << 20;
    options_.index_interval_bytes = 4096;
    options_.resources = std::make_shared<LogResources>(ResourceLimits{.tail_cache_bytes = 0});
    open({});
  }

  // Reads as a partition does, from `from` to the log end.
  ReadResult read_unlocked(int64_t from, int64_t pin_below) {
    const ReadRequest request{Offset{from}, 1 << 20, log_->end(), true, Offset{pin_below}};
    FileRead unlocked;
    EXPECT_FALSE(log_->read(request, nullptr, &unlocked).ok());
    unlocked.run(nullptr);
    ReadResult result = *unlocked.result;
    result.status = log_->read(request, nullptr, &unlocked).status();
    return result;
  }

  // Reads all of so many logs, as a follower does with responses of 2.5 batches. Returns the bytes
  // read for each byte returned.
  double catch_up(size_t partitions) {
    const std::string batch = client_batch(1, std::string(200'000, 'v'));
    std::vector<std::unique_ptr<Log>> logs;
    for (size_t i = 0; i < partitions; ++i) {
      const std::string name = "/data/" + std::to_string(partitions) + "-" + std::to_string(i);
      logs.push_back(*Log::open(disk_, name, options_, {}));
      for (int n = 0; n < 3; ++n) {
        EXPECT_TRUE(logs.back()->append_as_leader(batch, LeaderEpoch{0}, wall(1000)).ok());
      }
    }
    std::vector<Offset> next(partitions, Offset{0});
    const uint64_t before = disk_.bytes_read();
    size_t sent = 0;
    for (size_t request = 0; request < 3 * partitions; ++request) {
      const size_t limit = batch.size() * 5 / 2;
      size_t response = 0;
      for (size_t i = 0; i < partitions; ++i) {
        const size_t got =
            logs[i]->read(next[i], limit - response, Offset{3}, response == 0).value().size();
        next[i] = advance(next[i], static_cast<int64_t>(got / batch.size()));
        response += got;
      }
      sent += response;
    }
    EXPECT_EQ(sent, 3 * partitions * batch.size());
    return static_cast<double>(disk_.bytes_read() - before) / static_cast<double>(sent);
  }
};

TEST_F(LogFileReads, ACatchUpReadsWhatItSendsWithTenTimesThePartitions) {
  EXPECT_LT(catch_up(3), 1.1);
  EXPECT_LT(catch_up(30), 1.1);
}

TEST_F(LogFileReads, TenTimesTheReadersOfOneLogNeedNoMoreCallsEach) {
  for (int i = 0; i < 100; ++i) append(1, 5000);
  ASSERT_TRUE(flush());
  ASSERT_TRUE(log_->roll_now().ok());
  for (const int64_t readers : {2, 20}) {
    for (int64_t reader = 0; reader < readers; ++reader) read(5 * reader, 1);
    const uint64_t before = disk_.reads();
    for (int64_t turn = 1; turn < 4; ++turn) {
      for (int64_t reader = 0; reader < readers; ++reader) {
        EXPECT_EQ(kafka::BatchView::parse(read(5 * reader + turn, 1))->base_offset(),
                  Offset{5 * reader + turn});
      }
    }
    EXPECT_EQ(disk_.reads() - before, static_cast<uint64_t>(3 * readers));
  }
}

TEST_F(LogFileReads, BatchesOfAnySizeAreReturnedWholeAcrossPieces) {
  std::vector<size_t> starts = {0};
  for (const size_t value : {10, 16'300, 10, 700'000, 40'000, 40'000, 10, 262'100, 10}) {
    append(1, value);
    starts.push_back(log_->size_bytes());
  }
  const std::string whole = *read_file(disk_, file(0));
  for (size_t from = 0; from + 1 < starts.size(); ++from) {
    for (size_t to = from + 1; to < starts.size(); ++to) {
      const size_t size = starts[to] - starts[from];
      const auto offset = static_cast<int64_t>(from);
      EXPECT_TRUE(read(offset, size, false) == whole.substr(starts[from], size)) << from << to;
      EXPECT_EQ(read(offset, size - 1, false).size(), starts[to - 1] - starts[from]) << from << to;
    }
  }
}

TEST_F(LogFileReads, S25_DamageInAnyPieceOfALargeBatchIsFound) {
  append(1, 700'000);
  for (const uint64_t at : {100, 20'000, 300'000, 699'000}) {
    disk_.flip_bit(file(0), at, 0);
    EXPECT_TRUE(absl::IsDataLoss(log_->read(Offset{0}, 1, Offset{1}, true).status())) << at;
    disk_.flip_bit(file(0), at, 0);
  }
  EXPECT_EQ(read(0, 1).size(), log_->size_bytes());
}

TEST_F(LogFileReads, AReadWithoutTheLockSurvivesAnAppend) {
  append(1);
  const size_t size = log_->size_bytes();
  FileRead unlocked;
  const uint64_t before = disk_.reads();
  EXPECT_FALSE(log_->read({Offset{0}, 1000, Offset{1}, true}, nullptr, &unlocked).ok());
  ASSERT_TRUE(unlocked.is_due());
  EXPECT_EQ(disk_.reads(), before);
  unlocked.run(nullptr);
  append(1);
  const uint64_t after = disk_.reads();
  EXPECT_EQ(log_->read({Offset{0}, 1000, Offset{2}, true}, nullptr, &unlocked).value().size(),
            size);
  EXPECT_EQ(disk_.reads(), after);
}

TEST_F(LogFileReads, S95_AReadFromBeforeATruncationIsNeitherServedNorDamage) {
  for (const bool runs_first : {true, false}) {
    ASSERT_TRUE(log_->truncate(Offset{0}).ok());
    append(1, 500);
    const ReadRequest request{Offset{0}, 1000, Offset{1}, true};
    FileRead unlocked;
    EXPECT_FALSE(log_->read(request, nullptr, &unlocked).ok());
    if (runs_first) unlocked.run(nullptr);
    ASSERT_TRUE(log_->truncate(Offset{0}).ok());
    append(1, 50);
    if (!runs_first) unlocked.run(nullptr);
    const absl::StatusOr<Buffer> got = log_->read(request, nullptr, &unlocked);
    ASSERT_TRUE(got.ok()) << got.status();
    EXPECT_EQ(got->view(), *read_file(disk_, file(0)));
    EXPECT_TRUE(log_->damage().take_suspects().empty());
  }
}

TEST_F(LogFileReads, OnlyCommittedBatchesWithRecordsArePinned) {
  append(2);
  append(2);
  ASSERT_TRUE(flush());
  ASSERT_TRUE(log_->roll_now().ok());
  EXPECT_TRUE(read_unlocked(1, 4).is_pinned);
  const ReadResult partly_committed = read_unlocked(0, 2);
  EXPECT_FALSE(partly_committed.is_pinned);
  EXPECT_EQ(partly_committed.batches.size(), log_->size_bytes());

  ASSERT_TRUE(log_->append_as_follower(stored(batch_up_to(5), 4, 0), wall(1000)).ok());
  EXPECT_TRUE(read_unlocked(4, 10).is_pinned);
  EXPECT_FALSE(read_unlocked(5, 10).is_pinned) << "its only record is at offset 4";
  const std::string emptied = kafka::empty_batch(Offset{10}, Offset{12}, LeaderEpoch{0});
  ASSERT_TRUE(log_->append_as_follower(emptied, wall(1000)).ok());
  EXPECT_FALSE(read_unlocked(4, 12).is_pinned);
}

TEST_F(LogFileReads, S25_PinnedBatchesAreCheckedLikeCopiedOnes) {
  append(1);
  const uint64_t second = log_->size_bytes();
  append(1);
  // The base offset, the leader epoch, and a record.
  for (const uint64_t at : {second + 7, second + 15, second + 100}) {
    disk_.flip_bit(file(0), at, 0);
    EXPECT_TRUE(absl::IsDataLoss(read_unlocked(0, 2).status)) << at;
    disk_.flip_bit(file(0), at, 0);
  }
  EXPECT_TRUE(read_unlocked(0, 2).status.ok());
}

TEST_F(LogFileReads, S97_ATruncationChangesNoPinnedBatchEvenOfAnEarlierProcess) {
  for (const bool restarts : {false, true}) {
    append(1);
    append(1);
    ASSERT_TRUE(flush());
    const ReadResult sent = read_unlocked(0, log_->end().value());
    ASSERT_TRUE(sent.is_pinned);
    const std::string checked(sent.batches.view());
    if (restarts) {
      open({});
      log_->assume_pinned();
    }
    disk_.set_capacity(0);
    ASSERT_TRUE(log_->truncate(Offset{1}).ok());
    disk_.set_capacity(UINT64_MAX);
    EXPECT_EQ(sent.batches.view(), checked) << restarts;
  }
}

}  // namespace
}  // namespace barnabas::storage
