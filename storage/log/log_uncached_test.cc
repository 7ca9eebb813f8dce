// Lookups that miss the page cache.

#include <gtest/gtest.h>

#include "kafka/records/compression.h"
#include "storage/log/testing/log_fixture.h"

namespace barnabas::storage {
namespace {

class UncachedLog : public Logs {
 protected:
  // 40 records with the timestamps 1000 to 1039, in segments that nothing has read yet.
  UncachedLog() {
    for (int64_t i = 0; i < 40; ++i) {
      const std::string batch = record_at(1000 + i, std::string(50, 'v'));
      EXPECT_TRUE(log_->append_as_leader(batch, LeaderEpoch{0}, wall(1000)).ok());
      flush();
    }
    EXPECT_TRUE(log_->close().ok());
  }
  void reopen_log() { open({.clean = true}); }

  // Runs `lookup` as a partition does. Counts the attempts, and those that may wait under the lock.
  template <class Lookup>
  auto attempt(Lookup lookup) {
    attempts_ = blocking_ = 0;
    return read_around_lock([&](ColdBytes* cold) {
      ++attempts_;
      blocking_ += cold == nullptr ? 1 : 0;
      locked_ = true;
      auto result = lookup(cold);
      locked_ = false;
      return result;
    });
  }
  auto search() {
    return attempt([&](ColdBytes* cold) { return log_->find_timestamp(1013, log_->end(), cold); });
  }
  void evict(const char* suffix) {
    reopen_log();
    disk_.make_cold(suffix, [this] { EXPECT_FALSE(locked_); });
  }

  size_t attempts_ = 0;
  size_t blocking_ = 0;
  bool locked_ = false;
};

TEST_F(UncachedLog, ATimestampSearchLoadsEachFileOutsideTheLock) {
  for (const char* suffix : {".timeindex", ".index", ".log"}) {
    evict(suffix);
    const uint64_t changes = disk_.changes();
    EXPECT_EQ(search().value().value().offset, Offset{13}) << suffix;
    EXPECT_EQ(attempts_, 2U) << suffix;
    EXPECT_EQ(disk_.changes(), changes) << "a miss is no reason to rebuild an index";
    EXPECT_TRUE(log_->damage().take_suspects().empty());
  }
}

TEST_F(UncachedLog, AReadLoadsTheIndexAndThenTheRecordsOutsideTheLock) {
  reopen_log();
  disk_.make_cold(".index", [this] {
    EXPECT_FALSE(locked_);
    disk_.make_cold(".log", [this] { EXPECT_FALSE(locked_); });
  });
  const auto got =
      attempt([&](ColdBytes* cold) { return log_->read(Offset{3}, 1, log_->end(), true, cold); });
  EXPECT_EQ(kafka::BatchView::parse(got.value().view())->base_offset(), Offset{3});
  EXPECT_EQ(attempts_, 3U);
  EXPECT_EQ(blocking_, 0U);
}

TEST_F(UncachedLog, ASearchOpensEachFileOutsideTheLock) {
  reopen_log();
  size_t opened = 0;
  disk_.make_names_cold([&] {
    EXPECT_FALSE(locked_);
    ++opened;
  });
  const uint64_t changes = disk_.changes();
  EXPECT_EQ(search().value().value().offset, Offset{13});
  EXPECT_GE(opened, 3U);
  EXPECT_EQ(attempts_, opened + 1);
  EXPECT_EQ(disk_.changes(), changes);
}

TEST_F(UncachedLog, ASearchVisitsEachOfTenTimesTheSegmentsAsOften) {
  int64_t newest = 1039;
  for (const size_t segments : {size_t{20}, size_t{200}}) {
    reopen_log();
    while (log_->segments().size() < segments) {
      const std::string batch = record_at(++newest, std::string(600, 'v'));
      ASSERT_TRUE(log_->append_as_leader(batch, LeaderEpoch{0}, wall(1000)).ok());
      flush();
    }
    ASSERT_TRUE(log_->close().ok());
    for (const bool by_time : {true, false}) {
      reopen_log();
      disk_.make_names_cold([] {});
      TimestampSearch progress;
      const auto hit = attempt([&](ColdBytes* cold) {
        return by_time ? log_->find_timestamp(newest, log_->end(), cold, &progress)
                       : log_->max_timestamp(log_->end(), cold, &progress);
      });
      EXPECT_EQ(hit.value().value().offset, Offset{newest - 1000});
      EXPECT_GE(attempts_, segments - 1) << "each closed segment misses";
      EXPECT_LE(progress.segments_visited, 5 * segments);
    }
  }
}

TEST_F(UncachedLog, ASearchLeavesDecompressionToItsCaller) {
  reopen_log();
  const auto append_packed = [&](int64_t timestamp) {
    const std::string plain = record_at(timestamp, "v");
    const std::string block = *kafka::compress(
        kafka::Codec::kZstd, std::string_view(plain).substr(kafka::kBatchHeaderSize));
    const std::string batch = with_payload(plain, kafka::Codec::kZstd, block);
    EXPECT_TRUE(log_->append_as_leader(batch, LeaderEpoch{0}, wall(1000)).ok());
    flush();
  };
  append_packed(2000);
  for (const bool by_time : {false, true}) {
    TimestampSearch progress;
    const auto find = [&] {
      return by_time ? log_->find_timestamp(2000, log_->end(), nullptr, &progress)
                     : log_->max_timestamp(log_->end(), nullptr, &progress);
    };
    EXPECT_FALSE(find().value().has_value());
    ASSERT_TRUE(progress.deferred.is_due());
    progress.deferred.run();
    append_packed(3000);
    EXPECT_EQ(find().value().value().offset, Offset{40});
    EXPECT_FALSE(progress.deferred.is_due());
  }
}

TEST_F(UncachedLog, ASearchStartsAgainAfterATruncation) {
  reopen_log();
  TimestampSearch progress;
  EXPECT_FALSE(log_->find_timestamp(5000, log_->end(), nullptr, &progress).value().has_value());
  ASSERT_TRUE(log_->truncate(Offset{1}).ok());
  for (int i = 0; i < 40; ++i) {
    const std::string batch = record_at(5000, std::string(50, 'v'));
    ASSERT_TRUE(log_->append_as_leader(batch, LeaderEpoch{1}, wall(1000)).ok());
    flush();
  }
  const auto hit = log_->find_timestamp(5000, log_->end(), nullptr, &progress);
  EXPECT_EQ(hit.value().value().offset, Offset{1});
}

TEST_F(UncachedLog, ATransactionIndexIsLoadedOutsideTheLock) {
  evict(".txnindex");
  ASSERT_TRUE(log_->txn_indexes().write(Offset{0}, "entries").ok());
  const auto read = [&](ColdBytes* cold) { return log_->txn_indexes().read(Offset{0}, cold); };
  EXPECT_EQ(attempt(read).value(), "entries");
  EXPECT_EQ(attempts_, 2U);

  evict(".txnindex");
  disk_.make_names_cold([this] { EXPECT_FALSE(locked_); });
  EXPECT_EQ(attempt(read).value(), "entries");
  EXPECT_EQ(attempts_, 2U) << "one load brings the name and the bytes";

  disk_.fail_reads(".txnindex");
  EXPECT_TRUE(absl::IsInternal(attempt(read).status()));
  EXPECT_EQ(attempts_, 3U);
}

TEST_F(UncachedLog, CountingBytesLoadsTheIndexOutsideTheLock) {
  evict(".index");
  const auto bytes =
      attempt([&](ColdBytes* cold) { return log_->bytes_between(Offset{3}, log_->end(), cold); });
  EXPECT_EQ(bytes.value(), log_->size_bytes() / 40 * 37);
  EXPECT_EQ(attempts_, 2U);
}

TEST_F(UncachedLog, ACacheThatKeepsNothingDoesNotStarveASearch) {
  reopen_log();
  disk_.set_call_latency(std::chrono::milliseconds(1));
  EXPECT_EQ(search().value().value().offset, Offset{13});
  EXPECT_EQ(blocking_, 1U);
  EXPECT_LT(attempts_, 10U);
}

TEST_F(UncachedLog, AReadErrorIsReportedByTheLastAttempt) {
  reopen_log();
  disk_.fail_reads(".log");
  EXPECT_TRUE(absl::IsInternal(search().status()));
  EXPECT_EQ(attempts_, 3U);
}

TEST_F(UncachedLog, EndlessMissesEndInOneBlockingAttempt) {
  const FilePtr segment = disk_.open(file(0), OpenMode::kRead).value();
  EXPECT_TRUE(attempt([&](ColdBytes* cold) {
    if (cold != nullptr) *cold = {segment, attempts_, 1};
    return cold == nullptr;
  }));
  EXPECT_EQ(attempts_, ColdLoads::kMaxLoads + 2);
}

TEST_F(UncachedLog, ASearchThroughVeryManyFilesNeverWaitsUnderTheLock) {
  const FilePtr segment = disk_.open(file(0), OpenMode::kRead).value();
  EXPECT_FALSE(attempt([&](ColdBytes* cold) {
    if (cold == nullptr || attempts_ > 3 * ColdLoads::kMaxLoads) return cold == nullptr;
    *cold = attempts_ % 2 == 0 ? ColdBytes{segment, attempts_, 1}
                               : ColdBytes{nullptr, 0, 0, &disk_, "/" + std::to_string(attempts_)};
    return false;
  }));
}

}  // namespace
}  // namespace barnabas::storage
