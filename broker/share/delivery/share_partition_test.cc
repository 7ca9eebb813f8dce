#include "broker/share/delivery/share_partition.h"

#include <gtest/gtest.h>

#include <set>

#include "broker/share/delivery/dead_letter_cursor.h"

namespace barnabas::share {
namespace {

using kafka::ErrorCode;
using std::chrono::milliseconds;
using std::chrono::seconds;
using Ranges = std::vector<AcquiredRange>;
using enum AckType;
using enum SharePartition::Phase;

class SharePartitionTest : public ::testing::Test {
 protected:
  SharePartitionTest() {
    settings.retry.jitter = 0;
    for (int64_t first = 0; first < 1000; first += 10) log.push_back({first, first + 10});
  }

  SharePartition& partition() {
    if (!partition_.has_value()) partition_.emplace(stored, settings, now, *random);
    return *partition_;
  }
  // Stores the changes, and starts a new leader from them.
  void fail_over() {
    stored.merge(partition().start(), partition().take_changes());
    partition_.reset();
  }
  Ranges fetch(MemberId member, int64_t wanted, bool exact = false) {
    Acquisition acquisition{.member = member, .wanted = wanted, .exact = exact};
    while (const auto read = partition().next_read(acquisition)) {
      const auto first = std::ranges::upper_bound(log, read->from, {}, &LogBatch::end);
      if (first == log.end()) break;
      partition().acquire(acquisition, read->from, std::span(first, log.end()), now);
    }
    return acquisition.ranges;
  }
  ErrorCode ack(MemberId member, const std::vector<Ack>& acks) {
    return partition().acknowledge(member, acks, now);
  }
  std::span<const LogBatch> log_from(int64_t from) const {
    return {std::ranges::upper_bound(log, from, {}, &LogBatch::end), log.end()};
  }
  // Offset n has key number n modulo `keys`.
  void scan(int64_t keys) {
    while (const auto read = partition().next_scan()) {
      if (read->from >= log.back().end) return;
      const int64_t end = partition().scan_end(read->from, log_from(read->from), now);
      KeyScan found{read->from, std::min(read->from + read->offsets, end)};
      for (int64_t offset = found.from; offset < found.end; ++offset) {
        found.records.push_back({offset, static_cast<KeyHash>(2 + offset % keys)});
      }
      partition().look_ahead(found);
    }
  }
  void store() { partition().stored(partition().take_changes()); }
  void wait(milliseconds time) {
    now = {now.steady + time, now.wall + time};
    partition().tick(now);
  }

  metadata::ShareGroupSettings settings;
  std::vector<LogBatch> log;
  StoredState stored;
  Now now{Instant(seconds(100)), WallTime(seconds(1'700'000'000))};
  const std::unique_ptr<Random> random = seeded_random(1);

 private:
  std::optional<SharePartition> partition_;
};

TEST_F(SharePartitionTest, AcquiresWholeBatchesUnlessTheLimitIsExact) {
  EXPECT_EQ(fetch(1, 15), (Ranges{{0, 20, 1}}));
  EXPECT_EQ(fetch(2, 15, /*exact=*/true), (Ranges{{20, 35, 1}}));
  EXPECT_EQ(fetch(1, 1), (Ranges{{35, 40, 1}}));
}

TEST_F(SharePartitionTest, AKeyIsFreeOnceItsRecordOrItsDeadLetterIsStored) {
  settings.orders_keys = true;
  settings.dead_letter_topic = "dlq";
  scan(2);
  ASSERT_EQ(fetch(1, 10), (Ranges{{0, 2, 1}}));
  ASSERT_EQ(ack(1, {{0, 1, kReject}, {1, 2, kAccept}}), ErrorCode::kNone);
  EXPECT_EQ(fetch(1, 10), Ranges{});
  const uint64_t version = partition().version();
  store();
  EXPECT_GT(partition().version(), version);
  EXPECT_EQ(fetch(1, 10), (Ranges{{3, 4, 1}}));
  partition().retire(partition().dead_letters(0, 10));
  EXPECT_EQ(fetch(1, 10), Ranges{});
  store();
  EXPECT_EQ(fetch(1, 10), (Ranges{{2, 3, 1}}));
}

TEST_F(SharePartitionTest, OrderingBeginsWithRecordsInFlight) {
  ASSERT_EQ(fetch(1, 4, /*exact=*/true), (Ranges{{0, 4, 1}}));
  ASSERT_EQ(ack(1, {{0, 1, kAccept}, {2, 4, kRelease}}), ErrorCode::kNone);
  settings.orders_keys = true;
  partition().configure(settings);
  scan(2);
  EXPECT_EQ(fetch(2, 10), Ranges{});
  store();
  EXPECT_EQ(fetch(2, 10), (Ranges{{2, 3, 2}}));
}

TEST_F(SharePartitionTest, MembersDivideTheKeys) {
  settings.orders_keys = true;
  scan(1000);
  for (MemberId member = 1; member <= 32; ++member) partition().note_fetch(member, now.steady);
  for (MemberId member = 1; member <= 32; ++member) {
    const int64_t first = 16 * static_cast<int64_t>(member - 1);
    EXPECT_EQ(fetch(member, 500), (Ranges{{first, first + 16, 1}}));
  }
}

TEST_F(SharePartitionTest, TheLookAheadStopsAtItsLimitAndNamesTheKey) {
  settings.orders_keys = true;
  settings.partition_max_waiting_records = 100;
  scan(1);
  EXPECT_EQ(partition().look_ahead_size(), 100);
  EXPECT_EQ(partition().held_key(), (kafka::HeldKey{0, 100}));
  fail_over();
  scan(50);
  EXPECT_EQ(partition().held_key(), kafka::HeldKey{});
}

TEST_F(SharePartitionTest, ABatchThatLostRecordsIsScannedAgainBeforeADelivery) {
  settings.orders_keys = true;
  log = {{0, 5}};
  scan(1);
  ASSERT_EQ(fetch(1, 10), (Ranges{{0, 1, 1}}));
  log[0].removed = 4;
  ASSERT_EQ(ack(1, {{0, 1, kAccept}}), ErrorCode::kNone);
  store();
  Acquisition acquisition{.member = 1, .wanted = 10};
  EXPECT_EQ(partition().acquire(acquisition, 1, log, now), 1);
  EXPECT_EQ(acquisition.count, 0);
  partition().look_ahead({1, 5, {{.offset = 4, .key = 2, .removed = 4}}});
  EXPECT_EQ(fetch(1, 10), Ranges{}) << "the completions are not stored yet";
  store();
  EXPECT_EQ(fetch(1, 10), (Ranges{{4, 5, 1}}));
}

TEST_F(SharePartitionTest, ACompactedRecordDoesNotWaitForItsBackoff) {
  settings.orders_keys = true;
  settings.retry.initial = seconds(10);
  log = {{0, 1}, {1, 4}};
  scan(2);
  ASSERT_EQ(fetch(1, 10), (Ranges{{0, 2, 1}}));
  ASSERT_EQ(ack(1, {{0, 2, kRelease}}), ErrorCode::kNone);
  EXPECT_TRUE(partition().holds_records());
  EXPECT_EQ(partition().check_log(0, log), std::nullopt);
  log = {{.first = 1, .end = 4, .removed = 1}};
  EXPECT_EQ(partition().check_log(0, log), 1);
  partition().look_ahead({1, 4, {{2, 2, 1}, {3, 3, 1}}});
  EXPECT_EQ(partition().check_log(0, log), std::nullopt);
  store();
  EXPECT_FALSE(partition().holds_records());
  EXPECT_EQ(fetch(1, 10), (Ranges{{2, 4, 1}}));
}

TEST_F(SharePartitionTest, AHeldKeyIsMeasuredAgainstTheMemoryLimit) {
  settings.orders_keys = true;
  log = {{0, 60}};
  scan(1);
  EXPECT_EQ(partition().held_key(), kafka::HeldKey{});
  partition().note_memory_limit(60);
  EXPECT_EQ(partition().held_key(), (kafka::HeldKey{0, 60}));
  partition().note_memory_limit(kEndless);
  EXPECT_EQ(partition().held_key(), kafka::HeldKey{});

  settings.retry.initial = seconds(10);
  fail_over();
  scan(2);
  partition().note_memory_limit(60);
  ASSERT_EQ(fetch(1, 10), (Ranges{{0, 2, 1}}));
  EXPECT_EQ(partition().held_key(), kafka::HeldKey{});
  ASSERT_EQ(ack(1, {{0, 2, kRelease}}), ErrorCode::kNone);
  EXPECT_EQ(partition().held_key(), (kafka::HeldKey{0, 30}));
}

TEST_F(SharePartitionTest, DelayedRecordsBecomeDueInOffsetOrder) {
  settings.delivery_delay = seconds(10);
  const int64_t wall = now.wall.time_since_epoch().count();
  log = {{0, 1, true, wall - 10'000}, {1, 2, true, wall - 4000}, {2, 3, true, 0}};
  EXPECT_EQ(fetch(1, 10), (Ranges{{0, 1, 1}}));
  EXPECT_EQ(partition().next_deadline(), now.steady + seconds(6));
  wait(milliseconds(5999));
  EXPECT_FALSE(partition().next_read({.member = 1, .wanted = 10}).has_value());
  wait(milliseconds(1));
  EXPECT_EQ(fetch(1, 10), (Ranges{{1, 3, 1}}));
}

// Offset 2 was held by its key and never delivered. Offset 3, after it, waits for a retry.
class HeldRecordDelayTest : public SharePartitionTest {
 protected:
  HeldRecordDelayTest() {
    settings.orders_keys = true;
    settings.delivery_delay = seconds(1);
    const int64_t stamp = now.wall.time_since_epoch().count() - 1000;
    log = {{0, 2, true, stamp}, {2, 4, true, stamp}};
    scan(2);
    EXPECT_EQ(fetch(1, 10), (Ranges{{0, 2, 1}}));
    EXPECT_EQ(ack(1, {{1, 2, kAccept}}), ErrorCode::kNone);
    store_durably();
    EXPECT_EQ(fetch(1, 10), (Ranges{{3, 4, 1}}));
    EXPECT_EQ(ack(1, {{0, 1, kAccept}, {3, 4, kRelease}}), ErrorCode::kNone);
    store_durably();
    settings.delivery_delay = seconds(11);
  }
  void store_durably() {
    const std::vector<StateBatch> changes = partition().take_changes();
    stored.merge(partition().start(), changes);
    partition().stored(changes);
  }
  void expect_only_the_first_delivery_to_wait() {
    scan(2);
    EXPECT_EQ(fetch(1, 10), (Ranges{{3, 4, 2}}));
    wait(milliseconds(9999));
    scan(2);
    EXPECT_EQ(fetch(1, 10), Ranges{});
    wait(milliseconds(1));
    scan(2);
    EXPECT_EQ(fetch(1, 10), (Ranges{{2, 3, 1}}));
  }
};

TEST_F(HeldRecordDelayTest, ARaisedDelayApplies) {
  partition().configure(settings);
  expect_only_the_first_delivery_to_wait();
}

TEST_F(HeldRecordDelayTest, ARaisedDelayAppliesAtANewLeader) {
  fail_over();
  expect_only_the_first_delivery_to_wait();
}

TEST_F(HeldRecordDelayTest, ARaisedDelayAppliesAfterOrderingIsTurnedOff) {
  settings.orders_keys = false;
  partition().configure(settings);
  expect_only_the_first_delivery_to_wait();
}

TEST_F(SharePartitionTest, FutureAndMissingTimestampsWaitOneDelayAcrossLeaders) {
  settings.delivery_delay = std::chrono::days(3);
  log = {{0, 1, true, INT64_MAX}, {1, 2, true, -1}, {2, 3, true, INT64_MAX}};
  for (int day = 0; day < 3; ++day) {
    EXPECT_EQ(fetch(1, 10), Ranges{});
    wait(std::chrono::days(1));
    fail_over();
  }
  EXPECT_EQ(fetch(1, 10), (Ranges{{0, 3, 1}}));
}

TEST_F(SharePartitionTest, StartOffsetPassesOnlyCompleteRecords) {
  fetch(1, 10);
  ASSERT_EQ(ack(1, {{0, 2, kAccept}, {2, 3, kRelease}, {3, 5, kReject}, {5, 10, kGap}}),
            ErrorCode::kNone);
  EXPECT_EQ(partition().start(), 2);
  EXPECT_EQ(fetch(2, 1), (Ranges{{2, 3, 2}}));
  ASSERT_EQ(ack(2, {{2, 3, kAccept}}), ErrorCode::kNone);
  EXPECT_EQ(partition().start(), 10);
  EXPECT_EQ(partition().range_count(), 1u);
}

TEST_F(SharePartitionTest, RefusedAcknowledgementChangesNothing) {
  fetch(1, 10);
  fetch(2, 10);
  EXPECT_EQ(ack(1, {{0, 5, kAccept}, {9, 11, kAccept}}), ErrorCode::kInvalidRecordState);
  EXPECT_EQ(ack(2, {{19, 21, kAccept}}), ErrorCode::kInvalidRecordState);
  EXPECT_EQ(partition().count(kAcquired), 20);
  EXPECT_TRUE(partition().take_changes().empty());
}

TEST_F(SharePartitionTest, LockExpiresUnlessRenewed) {
  fetch(1, 10);
  wait(seconds(29));
  ASSERT_EQ(ack(1, {{0, 4, kRenew}}), ErrorCode::kNone);
  wait(seconds(1));
  EXPECT_EQ(ack(1, {{4, 5, kAccept}}), ErrorCode::kInvalidRecordState);
  EXPECT_EQ(fetch(2, 6), (Ranges{{4, 10, 2}}));
  settings.renew_enabled = false;
  partition().configure(settings);
  EXPECT_EQ(ack(1, {{0, 4, kRenew}}), ErrorCode::kInvalidRecordState);
  EXPECT_EQ(ack(1, {{0, 4, kAccept}}), ErrorCode::kNone);
}

TEST_F(SharePartitionTest, ALateAcceptOfARecordThatWasGivenUpIsRefused) {
  settings.delivery_count_limit = 2;
  partition().configure(settings);
  for (int16_t attempt = 1; attempt <= 2; ++attempt) {
    ASSERT_EQ(fetch(1, 1, /*exact=*/true), (Ranges{{0, 1, attempt}}));
    wait(seconds(30));
  }
  ASSERT_EQ(partition().start(), 1);
  EXPECT_EQ(ack(1, {{0, 1, kAccept}}), ErrorCode::kInvalidRecordState);
}

TEST_F(SharePartitionTest, LockLimitStopsAcquisitionUntilRecordsAreAcknowledged) {
  settings.partition_max_record_locks = 25;
  EXPECT_EQ(fetch(1, 500), (Ranges{{0, 30, 1}}));
  EXPECT_TRUE(fetch(2, 500).empty());
  const uint64_t version = partition().version();
  ASSERT_EQ(ack(1, {{10, 30, kAccept}}), ErrorCode::kNone);
  EXPECT_GT(partition().version(), version);
  EXPECT_EQ(fetch(2, 500, /*exact=*/true), (Ranges{{30, 45, 1}}));
}

TEST_F(SharePartitionTest, HugeBatchExceedsTheLockLimitByABoundedAmount) {
  log = {{0, 1'000'000}};
  EXPECT_EQ(fetch(1, 1), (Ranges{{0, 2000 + SharePartition::kMaxLockOvershoot, 1}}));
}

TEST_F(SharePartitionTest, FailingRecordsGoOutInSmallerSetsAndAloneOnTheLastAttempt) {
  log = {{0, 8}};
  for (int16_t count = 1; count <= 3; ++count) {
    ASSERT_EQ(fetch(1, 8), (Ranges{{0, 8, count}}));
    partition().release(1, /*back_off=*/true, now);
  }
  EXPECT_EQ(fetch(1, 8), (Ranges{{0, 4, 4}}));
  partition().release(1, /*back_off=*/true, now);
  EXPECT_EQ(fetch(1, 8), (Ranges{{0, 1, 5}}));
  ASSERT_EQ(ack(1, {{0, 1, kRelease}}), ErrorCode::kNone);
  EXPECT_EQ(partition().start(), 1);
  EXPECT_EQ(partition().counters().exhausted, 1);
}

TEST_F(SharePartitionTest, SkipsMarkersAbortedBatchesAndCompactedOffsets) {
  log = {{5, 8}, {8, 9, false}, {9, 12, false}, {20, 22}, {22, 23, false}};
  EXPECT_EQ(fetch(1, 100), (Ranges{{5, 8, 1}, {20, 22, 1}}));
  ASSERT_EQ(ack(1, {{5, 8, kRelease}, {20, 22, kAccept}}), ErrorCode::kNone);
  log = {{5, 12, false}, {20, 22}};  // compacted meanwhile
  EXPECT_TRUE(fetch(1, 100).empty());
  EXPECT_EQ(partition().start(), 23);
}

TEST_F(SharePartitionTest, RetentionDropsUndeliveredRecordsAndLeavesLocksAlone) {
  fetch(1, 10);
  ASSERT_EQ(ack(1, {{0, 5, kRelease}}), ErrorCode::kNone);
  partition().log_start_moved(50);
  EXPECT_EQ(partition().counters().deleted, 45);
  EXPECT_EQ(fetch(2, 10), (Ranges{{50, 60, 1}}));
  EXPECT_EQ(ack(1, {{5, 10, kAccept}}), ErrorCode::kNone);
  EXPECT_EQ(partition().start(), 50);
}

TEST_F(SharePartitionTest, WaitingRecordHoldsUpLaterOnesOnlyAtTheLimit) {
  settings.retry.initial = seconds(10);
  settings.partition_max_record_locks = 10;
  settings.partition_max_waiting_records = 50;
  for (int64_t first = 0; first < 500; first += 10) {
    ASSERT_EQ(fetch(1, 10), (Ranges{{first, first + 10, 1}}));
    ASSERT_EQ(ack(1, {{first, first + 1, kRelease}, {first + 1, first + 10, kAccept}}),
              ErrorCode::kNone);
  }
  EXPECT_TRUE(fetch(1, 10).empty());
  wait(seconds(10));
  EXPECT_EQ(fetch(1, 2), (Ranges{{0, 1, 2}, {10, 11, 2}}));
}

TEST_F(SharePartitionTest, BackoffGrowsAndSurvivesAFailover) {
  settings.retry.initial = seconds(10);
  log = {{0, 1}};
  fetch(1, 1);
  ASSERT_EQ(ack(1, {{0, 1, kRelease}}), ErrorCode::kNone);
  wait(seconds(10));
  ASSERT_EQ(fetch(1, 1), (Ranges{{0, 1, 2}}));
  ASSERT_EQ(ack(1, {{0, 1, kRelease}}), ErrorCode::kNone);
  wait(seconds(5));
  fail_over();
  wait(milliseconds(14'999));
  EXPECT_TRUE(fetch(1, 1).empty());
  wait(milliseconds(1));
  EXPECT_EQ(fetch(1, 1), (Ranges{{0, 1, 3}}));
  partition().release(1, /*back_off=*/false, now);
  EXPECT_EQ(fetch(1, 1), (Ranges{{0, 1, 4}}));
}

TEST_F(SharePartitionTest, AFormerLeadersWrongClockCostsAtMostOneBackoff) {
  settings.retry.initial = seconds(10);
  log = {{0, 1}};
  fetch(1, 1);
  now.wall += seconds(3000);
  ASSERT_EQ(ack(1, {{0, 1, kRelease}}), ErrorCode::kNone);
  now.wall -= seconds(3000);
  fail_over();
  EXPECT_TRUE(fetch(1, 1).empty());  // the new leader loads the state
  wait(milliseconds(9'999));
  EXPECT_TRUE(fetch(1, 1).empty());
  wait(milliseconds(1));
  EXPECT_EQ(fetch(1, 1), (Ranges{{0, 1, 2}}));
}

TEST_F(SharePartitionTest, DelayIsCappedAndJittered) {
  const metadata::RetryBackoff backoff{seconds(1), 100, seconds(60), 0.25};
  std::set<Duration> delays;
  for (int i = 0; i < 100; ++i) delays.insert(retry_delay(backoff, 1000, *random));
  EXPECT_GT(delays.size(), 90u);
  EXPECT_GE(*delays.begin(), seconds(45));
  EXPECT_LE(*delays.rbegin(), seconds(60));
}

TEST_F(SharePartitionTest, DeadLetterIsOfferedOnceStoredAndKeptUntilRetired) {
  settings.dead_letter_topic = "dlq.jobs";
  fetch(1, 10);
  ASSERT_EQ(ack(1, {{0, 2, kReject}, {2, 10, kAccept}}), ErrorCode::kNone);
  EXPECT_TRUE(partition().dead_letters(0, 100).empty());
  fail_over();
  partition().log_start_moved(10);
  const std::vector<DeadLetters> letters = partition().dead_letters(500, 100);
  ASSERT_EQ(letters.size(), 1u);
  EXPECT_EQ(letters[0].end - letters[0].first, 2);
  EXPECT_EQ(partition().start(), 0);
  partition().retire(letters);
  EXPECT_EQ(partition().start(), 10);
}

TEST_F(SharePartitionTest, DeferredDeadLettersAreNotStarvedByNewOnes) {
  settings.dead_letter_topic = "dlq.jobs";
  const auto reject = [&](int64_t count) {
    const AcquiredRange got = fetch(1, count).at(0);
    ASSERT_EQ(ack(1, {{got.first, got.end, kReject}}), ErrorCode::kNone);
    partition().stored(partition().take_changes());
  };
  DeadLetterCursor cursor;
  reject(30);
  ASSERT_EQ(cursor.next(partition(), 10).at(0).first, 0);
  cursor.move_to(1);  // offset 0 fails
  cursor.defer_until(20);

  std::vector<int64_t> written;
  for (int i = 0; i < 5; ++i) {
    const std::vector<DeadLetters> letters = cursor.next(partition(), 10);
    reject(10);
    written.push_back(letters.front().first);
    partition().retire(letters);
    cursor.move_to(letters.back().end);
  }
  EXPECT_EQ(written, (std::vector<int64_t>{20, 1, 11, 31, 0}));
}

}  // namespace
}  // namespace barnabas::share
