#include "broker/mirror/core/partition_copy.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "kafka/records/builder.h"

namespace barnabas::mirror {
namespace {

using kafka::ErrorCode;
using std::chrono::seconds;
using testing::HasSubstr;

// A leader whose appends commit at once.
class PartitionCopyTest : public testing::Test {
 protected:
  PartitionCopyTest() { local.mirror = metadata::Mirror({.name = "m", .origin = Offset{0}}); }

  bool commit() {
    const metadata::MirrorState* proposed = copy.proposal(local);
    if (proposed == nullptr) return false;
    metadata::MirrorState next = *proposed;
    ++next.version;
    local.mirror = metadata::Mirror(next);
    return true;
  }
  PartitionCopy::Step respond(Fetched data) {
    pass(seconds(1));
    data.asked_at = now.wall;
    return copy.fetched(local, copy.ask(local, now.time).value(), data, now);
  }
  // The source responds with one record. Returns whether it was appended.
  bool respond_with_record(int64_t offset, int32_t epoch) {
    kafka::BatchBuilder builder(
        {.base_offset = Offset{offset}, .leader_epoch = LeaderEpoch{epoch}});
    builder.append(1000, "key", "value");
    const std::string records = builder.finish();
    const Offset end{offset + 1};
    if (respond({.high_watermark = end, .records = records}).append.empty()) return false;
    local.end = local.high_watermark = end;
    local.last_epoch = local.leader_epoch;
    copy.tick(local, std::nullopt, now);
    return true;
  }
  void copy_record(int64_t offset, int32_t epoch) {
    if (respond_with_record(offset, epoch)) return;
    ASSERT_TRUE(commit());
    ASSERT_TRUE(respond_with_record(offset, epoch));
  }
  void pass(seconds time) { now = {now.time + time, now.wall + time}; }
  LeaderEpoch epoch_asked() { return copy.ask(local, now.time).value().last_epoch; }

  CopyPosition local;
  PartitionCopy copy;
  PartitionCopy::Now now{};
};

TEST_F(PartitionCopyTest, S54_ASourceEpochIsCommittedBeforeItsFirstBatch) {
  EXPECT_FALSE(respond_with_record(0, 3));
  EXPECT_EQ(copy.ask(local, now.time), std::nullopt);
  EXPECT_TRUE(commit());
  EXPECT_TRUE(respond_with_record(0, 3));
  EXPECT_TRUE(respond_with_record(1, 3));
  EXPECT_EQ(epoch_asked(), LeaderEpoch{3});
}

class RecoveredCopyTest : public PartitionCopyTest {
 protected:
  // The recovered metadata lacks the source epoch of the second record.
  RecoveredCopyTest() {
    copy_record(0, 3);
    metadata::MirrorState recovered = *local.mirror;
    copy_record(1, 5);
    local.leader_epoch = LeaderEpoch{1000};
    recovered.epochs.push_back({local.leader_epoch, kNoLeaderEpoch});
    local.mirror = metadata::Mirror(recovered);
    copy = {};
    EXPECT_EQ(epoch_asked(), LeaderEpoch{3});
    EXPECT_TRUE(respond({.diverges_at = Offset{1}}).needs_last_batch);
  }
  static std::string second_batch(const char* value) {
    kafka::BatchBuilder builder({.base_offset = Offset{1}, .leader_epoch = LeaderEpoch{5}});
    builder.append(1000, "key", value);
    return builder.finish();
  }
  void source_has(const std::string& records, int64_t end) {
    copy.last_batch_is(local, second_batch("value"));
    EXPECT_EQ(copy.ask(local, now.time), (Ask{Offset{1}, kNoLeaderEpoch}));
    EXPECT_TRUE(respond({.high_watermark = Offset{end}, .records = records}).append.empty());
  }
  std::string committed_cause() { return commit() ? local.mirror->stop_cause : "no proposal"; }
};

TEST_F(RecoveredCopyTest, S54_ContinuesIfTheSourceHasItsLastBatch) {
  source_has("", 2);
  source_has(second_batch("value"), 2);
  EXPECT_EQ(committed_cause(), "");
  EXPECT_EQ(copy.ask(local, now.time), (Ask{Offset{2}, LeaderEpoch{5}}));
  respond({.diverges_at = Offset{1}});
  EXPECT_EQ(committed_cause(), metadata::kSourceTruncated) << "the doubt has ended";
}

TEST_F(RecoveredCopyTest, S54_StopsIfTheSourceHasAnotherBatch) {
  source_has(second_batch("other"), 2);
  EXPECT_EQ(committed_cause(), metadata::kSourceTruncated);
}

TEST_F(RecoveredCopyTest, S54_StopsIfTheSourceEndsEarlier) {
  source_has("", 1);
  EXPECT_EQ(committed_cause(), metadata::kSourceTruncated);
}

TEST_F(RecoveredCopyTest, S54_WaitsForALastBatchInTheObjectStore) {
  copy.last_batch_is_unavailable(now.time);
  EXPECT_THAT(copy.problem(local), HasSubstr("object store"));
  EXPECT_TRUE(respond({.diverges_at = Offset{1}}).needs_last_batch);
}

TEST_F(RecoveredCopyTest, S54_ASecondRecoveryFromTheSameBackupStillSendsAnEpoch) {
  copy = {};
  local.last_epoch = LeaderEpoch{1001};
  EXPECT_EQ(epoch_asked(), LeaderEpoch{3});
}

TEST_F(RecoveredCopyTest, S54_StopsIfItsLastBatchCannotBeRead) {
  copy.last_batch_is(local, "");
  EXPECT_EQ(committed_cause(), metadata::kSourceTruncated);
}

TEST_F(PartitionCopyTest, S54_AReplicaThatMissedALeaderAsksWithTheEpochOfItsOwnRecords) {
  copy_record(0, 3);
  CopyPosition stale = local;
  local.leader_epoch = LeaderEpoch{1};
  copy_record(1, 5);
  stale.mirror = local.mirror;
  stale.leader_epoch = LeaderEpoch{2};
  EXPECT_EQ(PartitionCopy().ask(stale, now.time), (Ask{Offset{1}, LeaderEpoch{3}}));
}

TEST_F(PartitionCopyTest, OneRefusedOffsetIsNoProofOfATruncation) {
  copy_record(0, 0);
  EXPECT_TRUE(respond({.error = ErrorCode::kOffsetOutOfRange}).needs_start);
  copy.source_starts_at(local, Offset{0});
  EXPECT_FALSE(commit());
  EXPECT_TRUE(respond({.error = ErrorCode::kOffsetOutOfRange}).needs_start);
  EXPECT_FALSE(commit());
  copy.source_starts_at(local, Offset{0});
  EXPECT_TRUE(commit());
  EXPECT_EQ(local.mirror->stop_cause, metadata::kSourceTruncated);
  EXPECT_EQ(copy.ask(local, now.time + seconds(9)), std::nullopt);
}

TEST_F(PartitionCopyTest, ACopyThatHasNotBegunFollowsAStartThatKeepsMoving) {
  local.mirror = metadata::Mirror({.name = "m"});
  for (const Offset start : {Offset{157}, Offset{157}, Offset{157}, Offset{200}}) {
    respond({.error = ErrorCode::kOffsetOutOfRange});
    copy.source_starts_at(local, start);
    EXPECT_FALSE(commit());
  }
  EXPECT_EQ(copy.ask(local, now.time + seconds(9)).value_or(Ask{}).offset, Offset{200});
}

TEST_F(PartitionCopyTest, S56_AStopNamesTheOffsetsThatTheSourceDeleted) {
  copy_record(0, 0);
  copy.source_starts_at(local, Offset{10});
  EXPECT_TRUE(commit());
  EXPECT_EQ(local.mirror->stop_cause, metadata::kSourceOvertook);
  EXPECT_THAT(local.mirror->stop_detail, HasSubstr("1 to 9"));
}

class FirstCopyTest : public PartitionCopyTest {
 protected:
  // It has the first of 100 records.
  FirstCopyTest() {
    local.mirror = metadata::Mirror({.name = "m"});
    for (int commits = 0; commits < 3 && local.end == Offset{0}; ++commits) {
      kafka::BatchBuilder builder({.base_offset = Offset{0}, .leader_epoch = LeaderEpoch{3}});
      builder.append(1000, "key", "value");
      const std::string records = builder.finish();
      if (!respond({.high_watermark = Offset{100}, .records = records}).append.empty()) {
        local.end = local.high_watermark = Offset{1};
        local.last_epoch = local.leader_epoch;
      }
      commit();
    }
    EXPECT_EQ(local.end, Offset{1});
  }
};

TEST_F(FirstCopyTest, S111_SkipsAndCountsWhatTheSourceDeletesAlsoUnderANewLeader) {
  for (const Offset start : {Offset{10}, Offset{30}}) {
    copy = {};
    copy.source_starts_at(local, start);
    copy.source_starts_at(local, start);
    EXPECT_EQ(copy.ask(local, now.time), std::nullopt) << "the skip is committed first";
    EXPECT_TRUE(commit());
    EXPECT_EQ(copy.ask(local, now.time), (Ask{start, kNoLeaderEpoch}));
    EXPECT_EQ(copy.start_to_follow(local), start);
    EXPECT_EQ(local.mirror->skipped, start.value() - 1);
  }
  EXPECT_FALSE(local.mirror->is_stopped());
}

TEST_F(FirstCopyTest, S111_EndsWithTheBatchThatReachesTheSourcesEnd) {
  EXPECT_TRUE(respond_with_record(1, 3));
  EXPECT_NE(copy.ask(local, now.time), std::nullopt) << "the copy does not wait for that commit";
  EXPECT_FALSE(copy.proposal(local)->is_first_copy);
  copy.source_starts_at(local, Offset{10});
  EXPECT_TRUE(commit());
  EXPECT_EQ(local.mirror->stop_cause, metadata::kSourceOvertook);
}

TEST_F(PartitionCopyTest, S110_APromotedLeaderRecordsItsLogStartAndTheTime) {
  local.mirror = metadata::Mirror({.name = "m", .promoted_epoch = LeaderEpoch{1}});
  local.log_start = Offset{40};
  local.end = local.high_watermark = Offset{100};
  pass(seconds(7));
  copy.tick(local, std::nullopt, now);
  EXPECT_TRUE(commit());
  EXPECT_EQ(local.mirror->copied_start, Offset{40});
  EXPECT_EQ(local.mirror->promoted_ms, 7000);
}

TEST_F(PartitionCopyTest, S57_AGapStopsACompactedCopyOnlyAfterALongLag) {
  local.compacted = true;
  local.delete_retention_ms = 8000;
  copy_record(0, 0);
  EXPECT_TRUE(respond_with_record(5, 0));
  pass(seconds(8));
  EXPECT_FALSE(respond_with_record(9, 0));
  EXPECT_TRUE(commit());
  EXPECT_EQ(local.mirror->stop_cause, metadata::kCompactionLag);
}

TEST_F(PartitionCopyTest, S57_AfterALagAGapIsJudgedByTheSettingsThatTheSourceHasNow) {
  copy_record(0, 0);
  pass(seconds(8));
  EXPECT_FALSE(respond_with_record(5, 0));
  EXPECT_FALSE(respond_with_record(5, 0));
  EXPECT_THAT(copy.problem(local), HasSubstr("does not describe"));
  copy.source_keeps_tombstones(local, INT64_MAX, now.time);
  pass(seconds(60));  // as under a low throttle
  EXPECT_TRUE(respond_with_record(5, 0));

  pass(seconds(8));
  EXPECT_FALSE(respond_with_record(9, 0));
  copy.source_keeps_tombstones(local, 8000, now.time);
  EXPECT_FALSE(respond_with_record(9, 0));
  EXPECT_TRUE(commit());
  EXPECT_EQ(local.mirror->stop_cause, metadata::kCompactionLag);
}

TEST_F(PartitionCopyTest, S62_APromotionNeedsAQuietSourceWithoutTransactions) {
  copy_record(0, 0);
  copy.source_ends_at(local, local.end, now.time);
  copy.source_ends_at(local, local.end, now.time + seconds(4));
  EXPECT_THAT(copy.waiting_for(local), HasSubstr("five seconds"));
  copy.source_ends_at(local, local.end, now.time + seconds(5));
  EXPECT_EQ(copy.waiting_for(local), "");
  local.open_transactions = 1;
  EXPECT_THAT(copy.waiting_for(local), HasSubstr("transaction"));
  local.open_transactions = 0;
  copy.source_ends_at(local, local.end.next(), now.time + seconds(6));
  EXPECT_THAT(copy.waiting_for(local), HasSubstr("five seconds"));
}

}  // namespace
}  // namespace barnabas::mirror
