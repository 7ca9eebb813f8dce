// A follower copies, reports, cuts its log where the leader has another, and starts anew.

#include <limits>

#include "broker/partition/testing/two_nodes.h"
#include "storage/log/testing/batches.h"

namespace barnabas::partition {
namespace {

using kafka::ErrorCode;
using std::chrono::milliseconds;
using std::chrono::seconds;

class PartitionFollow : public TwoNodes {
 protected:
  // The other replica had five records too, and comes back without any.
  void other_is_wiped_after_five_records() {
    lead(kSelf);
    a.produce({.count = 5});
    replicate(a, b);
    b.close_objects();
    b.disk.remove_directory("/data/topic-0").IgnoreError();
    b.reopen();
  }
};

TEST_F(PartitionFollow, AFollowerCopiesReportsAndLearnsTheHighWatermarkFromTheAnswer) {
  lead(kSelf);
  a.produce({.count = 5});
  replicate(a, b);
  EXPECT_EQ(a.partition->view().high_watermark, Offset{5});
  EXPECT_EQ(b.partition->view().log_end, Offset{5});
  EXPECT_EQ(b.partition->view().high_watermark, Offset{5});
  ASSERT_EQ(a.answers.size(), 1u);
  EXPECT_EQ(a.answers[0].error, ErrorCode::kNone);
}

TEST_F(PartitionFollow, OfWhatTheLogLeavesForTheNextFetchNoProducerIsRemembered) {
  constexpr int32_t kMost = std::numeric_limits<int32_t>::max();
  lead(kSelf);
  const WallTime now = a.loop.clock().wall();
  std::string records = storage::stored(storage::batch_up_to(kMost - 1), 0, 1);
  const Batch behind{.producer = 5, .sequence = 0, .count = 2};
  records += storage::stored(std::string(bytes_of(behind, now).view()), kMost, 1);
  const FetchPosition asked = *b.partition->fetch_position(kSelf);
  b.partition->fetched(kSelf, asked, {ErrorCode::kNone, Offset{0}, Offset{0}, {}, records});
  ASSERT_EQ(b.partition->view().log_end, Offset{kMost}) << "one segment cannot name them all";
  run();
  lead(kOther);
  EXPECT_EQ(b.produce(behind, 1)->error, ErrorCode::kNone);
  EXPECT_EQ(b.partition->view().log_end, Offset{int64_t{kMost} + 2});
}

// Its leader has made one empty batch of what begins before this log's end.
TEST_F(PartitionFollow, ProducersAreRememberedWhereACompactedGapReachesBack) {
  lead(kSelf);
  const WallTime now = a.loop.clock().wall();
  const auto fetched = [&](const std::string& records) {
    const FetchPosition asked = *b.partition->fetch_position(kSelf);
    b.partition->fetched(kSelf, asked, {ErrorCode::kNone, Offset{0}, Offset{0}, {}, records});
    run();
  };
  fetched(storage::stored(storage::client_batch(5, "v"), 0, 1));
  const Batch last{.producer = 5, .sequence = 0, .count = 2};
  fetched(kafka::empty_batch(Offset{0}, Offset{10}, LeaderEpoch{1}) +
          storage::stored(std::string(bytes_of(last, now).view()), 10, 1));
  ASSERT_EQ(b.partition->view().log_end, Offset{12});
  lead(kOther);
  const auto again = b.produce(last, 1);
  EXPECT_EQ(again->error, ErrorCode::kNone) << again->message;
  EXPECT_EQ(again->base_offset, Offset{10});
  EXPECT_EQ(b.partition->view().log_end, Offset{12}) << "it was there already";
}

TEST_F(PartitionFollow, S11_WhenDisksBeginToCountAnIdleFollowerSpeaksOfIts) {
  struct News final : replication::FollowerListener {
    void flushed(const std::shared_ptr<Follower>&) override { ++heard; }
    int heard = 0;
  };
  const auto news = std::make_shared<News>();
  image.durability = image.durability_wanted = metadata::Durability::kReplicated;
  lead(kSelf);
  a.produce({.count = 5});
  replicate(a, b);
  b.partition->set_flush_listener(news);
  EXPECT_FALSE(b.partition->report_due(kSelf).has_value());
  image.durability_wanted = metadata::Durability::kDurable;
  commit();
  EXPECT_EQ(news->heard, 1);
  EXPECT_TRUE(b.partition->report_due(kSelf).has_value());
}

TEST_F(PartitionFollow, NothingIsCommittedBeforeTheFollowersDiskHasIt) {
  lead(kSelf);
  a.produce({});
  b.disk.hold_syncs(true);
  copy(a, b);
  copy(a, b);
  run();
  report(a, b);
  EXPECT_EQ(a.partition->view().high_watermark, Offset{0});
  b.disk.hold_syncs(false);
  run();
  report(a, b);
  EXPECT_EQ(a.partition->view().high_watermark, Offset{1});
}

TEST_F(PartitionFollow, S20_AFollowerWhoseDiskIsBehindAsksForNoMore) {
  b.close_objects();
  b.unflushed_max = 1000;
  b.reopen();
  lead(kSelf);
  a.produce({.value = std::string(2000, 'x')});
  b.disk.hold_syncs(true);
  copy(a, b);
  run();
  EXPECT_FALSE(b.partition->fetch_position(kSelf).has_value());
  b.disk.hold_syncs(false);
  run();
  EXPECT_TRUE(b.partition->fetch_position(kSelf).has_value());  // goes on by itself
}

TEST_F(PartitionFollow, AReportIsDueOncePerChangeAndAgainForEachNewEpoch) {
  lead(kSelf);
  copy(a, b);
  EXPECT_TRUE(b.partition->report_due(kSelf).has_value());
  report(a, b);
  EXPECT_FALSE(b.partition->report_due(kSelf).has_value());
  lead(kSelf);
  EXPECT_FALSE(b.partition->report_due(kSelf).has_value());  // not before the logs agree
  copy(a, b);
  EXPECT_TRUE(b.partition->report_due(kSelf).has_value());
}

TEST_F(PartitionFollow, S15_AReportFromADivergingLogIsRefused) {
  lead(kSelf);
  a.produce({});
  replicate(a, b);
  lead(kSelf);
  a.produce({});
  run();
  const ReplicaIdentity from{kOther, BrokerEpoch{12}, {}};
  // The record below offset 2 has epoch 2 here; a log in which it has epoch 1 is another one.
  EXPECT_EQ(a.partition->report(from, {LeaderEpoch{2}, Offset{2}, LeaderEpoch{1}}).error,
            ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(a.partition->report(from, {LeaderEpoch{1}, Offset{1}, LeaderEpoch{1}}).error,
            ErrorCode::kFencedLeaderEpoch);
  EXPECT_EQ(a.partition->report(from, {LeaderEpoch{2}, Offset{1}, LeaderEpoch{1}}).error,
            ErrorCode::kNone);
}

TEST_F(PartitionFollow, AReturningLeaderDropsWhatWasNeverCommittedByEpochAndEndOffset) {
  lead(kSelf);
  a.produce({.producer = 5, .sequence = 0});
  replicate(a, b);
  a.produce({.producer = 5, .sequence = 1});  // never copied
  run();
  lead(kOther);
  b.produce({.producer = 6, .sequence = 0});
  b.produce({.producer = 6, .sequence = 1});
  replicate(b, a);
  EXPECT_EQ(a.partition->view().log_end, Offset{3});
  EXPECT_EQ(b.partition->view().high_watermark, Offset{3});
  EXPECT_EQ(a.fetch(0).error, ErrorCode::kNotLeaderOrFollower);
  // Producer state went back with the log: sequence 1 of producer 5 is next again.
  lead(kSelf);
  EXPECT_EQ(a.produce({.producer = 5, .sequence = 1}, 1)->base_offset, Offset{3});
  EXPECT_EQ(a.produce({.producer = 6, .sequence = 1}, 1)->base_offset, Offset{2});
}

TEST_F(PartitionFollow, ATruncationOnAFullDiskForgetsItsProducersToo) {
  lead(kSelf);
  a.produce({.producer = 5, .sequence = 0});
  replicate(a, b);
  a.produce({.producer = 5, .sequence = 1});  // never copied
  run();
  lead(kOther);
  b.produce({.producer = 6, .sequence = 0});
  a.disk.set_capacity(1);
  for (int i = 0; i < 3; ++i) copy(b, a);
  EXPECT_EQ(a.partition->view().log_end, Offset{1});
  a.disk.set_capacity(UINT64_MAX);
  replicate(b, a);
  ASSERT_EQ(a.partition->view().log_end, Offset{2});
  EXPECT_TRUE(a.partition->view().trouble.empty());
  // What producer 5 sends again is a record, and no duplicate of one that is gone.
  lead(kSelf);
  EXPECT_EQ(a.produce({.producer = 5, .sequence = 1}, 1)->base_offset, Offset{2});
}

TEST_F(PartitionFollow, S17_AFlushOfWhatWasTruncatedMeanwhileCountsForNothing) {
  lead(kSelf);
  replicate(a, b);
  a.disk.hold_syncs(true);
  a.produce({.count = 10});
  run();  // the round is out
  lead(kOther);
  b.produce({.count = 10});
  run();
  for (int i = 0; i < 5; ++i) copy(b, a);
  ASSERT_EQ(a.partition->view().log_end, Offset{10});
  EXPECT_EQ(a.partition->view().durable_end, Offset{0});
  a.disk.hold_syncs(false);
  run();
  EXPECT_EQ(a.partition->view().durable_end, Offset{10});  // by a round of its own
}

TEST_F(PartitionFollow, S13_AFollowerThatWouldHaveToDropCommittedRecordsFencesItself) {
  other_is_wiped_after_five_records();
  lead(kOther);
  b.produce({.count = 2}, 1);
  run();
  copy(b, a);
  EXPECT_FALSE(a.partition->view().trouble.empty());
  EXPECT_EQ(a.proposer.lost.size(), 1u);
  EXPECT_EQ(a.partition->view().log_end, Offset{5});   // nothing was dropped
  EXPECT_FALSE(b.partition->view().leading == false);  // and nobody else is stopped by it
}

TEST_F(PartitionFollow, S13_AfterAnUncleanElectionTheSameTruncationIsLegal) {
  other_is_wiped_after_five_records();
  image.lineage = image.lineage.next();
  image.in_sync = {kOther};
  lead(kOther);
  b.produce({.count = 2}, 1);
  run();
  for (int i = 0; i < 4; ++i) copy(b, a);
  EXPECT_TRUE(a.partition->view().trouble.empty());
  EXPECT_EQ(a.partition->view().log_end, Offset{2});
}

// A batch of a compacted log may reach over the end of an epoch of the leader's.
TEST_F(PartitionFollow, TheRecoveryPointGoesToWhereABatchThatIsCutBegins) {
  struct Points final : RecoveryPoints {
    absl::Status lower(const std::string&, PartitionIndex, Offset to) override {
      point = to;
      return absl::OkStatus();
    }
    Offset point = kNoOffset;
  } points;
  b.close_objects();
  b.recovery_points = &points;
  b.reopen();
  lead(kSelf);
  const auto fetched = [&](std::optional<storage::EpochEnd> diverging, std::string_view records) {
    const FetchPosition asked = *b.partition->fetch_position(kSelf);
    b.partition->fetched(kSelf, asked,
                         {ErrorCode::kNone, Offset{5}, Offset{0}, diverging, records});
    run();
  };
  fetched({}, storage::stored(storage::client_batch(5, "v"), 0, 1));
  fetched({}, "");
  ASSERT_EQ(b.partition->checkpoint().recovery_point, Offset{5});
  image.lineage = image.lineage.next();
  lead(kSelf);
  fetched(storage::EpochEnd{LeaderEpoch{1}, Offset{3}}, "");
  EXPECT_EQ(b.partition->view().log_end, Offset{0});
  EXPECT_EQ(points.point, Offset{0});
}

TEST_F(PartitionFollow, AFollowerBelowTheLeadersLogStartBeginsThere) {
  a.settings.segment_bytes = 300;
  a.close_objects();
  a.reopen();
  image.in_sync = {kSelf};
  lead(kSelf);
  for (int i = 0; i < 20; ++i) a.produce({.value = std::string(100, 'x')});
  run();
  ASSERT_EQ(a.partition->view().high_watermark, Offset{20});
  // The leader has lost its first segments to retention.
  a.partition->delete_records(Offset{15}, a.loop.now() + seconds(1), a.loop,
                              [](const DeleteRecordsResult&) {});
  const Offset start = a.partition->view().log_start;
  ASSERT_GT(start, Offset{0});
  for (int i = 0; i < 10; ++i) copy(a, b);
  EXPECT_EQ(b.partition->view().log_start, start);
  EXPECT_EQ(b.partition->view().log_end, Offset{20});
}

// It holds nothing else: after a crash that lost the name it would begin at 0 again, and lead so.
TEST_F(PartitionFollow, S17_WhereALogWasStartedAnewIsReportedOnceThatIsOnDisk) {
  image.in_sync = {kSelf};
  lead(kSelf);
  a.produce({.count = 3});
  run();
  a.partition->delete_records(Offset{3}, a.loop.now() + seconds(1), a.loop,
                              [](const DeleteRecordsResult&) {});
  ASSERT_EQ(a.partition->view().log_start, Offset{3});
  b.disk.hold_syncs(true);
  for (int i = 0; i < 3; ++i) {
    copy(a, b);
    run();
  }
  ASSERT_EQ(b.partition->view().log_end, Offset{3});
  report(a, b);
  EXPECT_TRUE(a.proposer.proposals.empty());
  EXPECT_EQ(b.partition->checkpoint().recovery_point, Offset{0}) << "nor promised to a start";
  b.disk.hold_syncs(false);
  run();
  report(a, b);
  EXPECT_EQ(a.proposer.proposals.size(), 1u);
  EXPECT_EQ(b.partition->checkpoint().recovery_point, Offset{3});
}

TEST_F(PartitionFollow, S13_AnEmptyLogGoesBackToALeaderThatWasElectedUncleanly) {
  image.in_sync = {kSelf};
  lead(kSelf);
  a.produce({.count = 3});
  run();
  a.partition->delete_records(Offset{3}, a.loop.now() + seconds(1), a.loop,
                              [](const DeleteRecordsResult&) {});
  ASSERT_EQ(a.partition->view().log_start, Offset{3});
  image.in_sync = {kOther};
  image.eligible = {kSelf};
  lead(kOther);
  b.produce({}, 1);
  for (int i = 0; i < 4; ++i) {
    copy(b, a);
    run();
  }
  EXPECT_EQ(a.partition->view().log_start, Offset{3});  // nothing has made that legal
  image.eligible.clear();
  image.lineage = image.lineage.next();
  lead(kOther);
  for (int i = 0; i < 4; ++i) {
    copy(b, a);
    run();
  }
  EXPECT_TRUE(a.partition->view().trouble.empty());
  EXPECT_EQ(a.partition->view().log_start, Offset{0});
  EXPECT_EQ(a.partition->view().log_end, Offset{1});
  EXPECT_LE(a.partition->view().high_watermark, Offset{1});
}

TEST_F(PartitionFollow, AFollowerIsProposedOnceItHasLetGoOfWhatIsDeleted) {
  struct Later final : LogStarts {
    void wanted(const metadata::TopicPartition&) override {}
  } later;
  b.log_starts = &later;
  b.close_objects();
  b.reopen();
  image.in_sync = {kSelf};
  lead(kSelf);
  a.produce({});
  a.produce({});
  run();
  copy(a, b);
  a.partition->delete_records(Offset{1}, a.loop.now() + seconds(1), a.loop,
                              [](const DeleteRecordsResult&) {});
  replicate(a, b);
  ASSERT_EQ(b.partition->view().durable_end, Offset{2});
  EXPECT_TRUE(a.proposer.proposals.empty()) << "what is deleted would be back with its first epoch";
  b.partition->move_log_start(b.partition->start_due().value());
  replicate(a, b);
  EXPECT_EQ(a.proposer.proposals.size(), 1u);
}

TEST_F(PartitionFollow, AFollowerWithAFullDiskHearsAllTheSameWhatIsDeleted) {
  image.in_sync = {kSelf};
  lead(kSelf);
  for (int i = 0; i < 3; ++i) a.produce({});
  run();
  for (int i = 0; i < 3; ++i) replicate(a, b);
  ASSERT_EQ(b.partition->view().high_watermark, Offset{3});
  a.produce({});
  run();
  a.partition->delete_records(Offset{2}, a.loop.now() + seconds(1), a.loop,
                              [](const DeleteRecordsResult&) {});
  b.disk.set_capacity(1);
  copy(a, b);
  run();
  EXPECT_EQ(b.partition->view().log_end, Offset{3});
  EXPECT_EQ(b.partition->view().log_start, Offset{2});
}

TEST_F(PartitionFollow, AFollowerFollowsALogThatStartsInTheMiddleOfABatch) {
  image.in_sync = {kSelf};
  lead(kSelf);
  for (int i = 0; i < 3; ++i) a.produce({.count = 4});
  run();
  a.partition->delete_records(Offset{6}, a.loop.now() + seconds(1), a.loop,
                              [](const DeleteRecordsResult&) {});
  ASSERT_EQ(a.partition->view().log_start, Offset{6});
  for (int i = 0; i < 10; ++i) {
    copy(a, b);
    run();
  }
  EXPECT_EQ(b.partition->view().log_start, Offset{6});
  EXPECT_EQ(b.partition->view().log_end, Offset{12});
  EXPECT_EQ(b.partition->read_log(Offset{6}, 1 << 20, Offset{12})->view(),
            a.partition->read_log(Offset{6}, 1 << 20, Offset{12})->view());
}

TEST_F(PartitionFollow, AFollowerThatHasCaughtUpOnDiskIsProposed) {
  image.in_sync = {kSelf};
  lead(kSelf);
  a.produce({.count = 3});
  run();
  EXPECT_TRUE(a.proposer.proposals.empty());
  replicate(a, b);
  ASSERT_EQ(a.proposer.proposals.size(), 1u);
  EXPECT_EQ(a.proposer.proposals[0].in_sync.size(), 2u);
}

TEST_F(PartitionFollow, ARestartedReplicaKnowsItsHighWatermarkNoFurtherThanItsLog) {
  lead_alone();
  a.produce({.count = 3});
  run();
  a.close_objects();
  a.reopen(false, Offset{50});
  EXPECT_EQ(a.partition->view().high_watermark, Offset{3});
}

TEST_F(PartitionFollow, AClosedPartitionReportsNoStorageError) {
  lead(kSelf);
  ASSERT_TRUE(a.partition->close().ok());
  EXPECT_EQ(a.fetch(0).error, ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(a.produce({})->error, ErrorCode::kNotLeaderOrFollower);
}

TEST_F(PartitionFollow, APartitionThatMovesToAnotherDiskIsNotUnknown) {
  lead(kSelf);
  ASSERT_TRUE(a.partition->close().ok());
  a.partition->abandon();
  EXPECT_EQ(a.fetch(0).error, ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(a.produce({})->error, ErrorCode::kNotLeaderOrFollower);
}

TEST_F(PartitionFollow, AnAbandonedPartitionAnswersItsWaitersAndHoldsNothing) {
  lead(kSelf);
  a.produce({});
  a.partition->abandon();
  run();
  ASSERT_EQ(a.answers.size(), 1u);
  EXPECT_EQ(a.answers[0].error, ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(a.produce({})->error, ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(a.fetch(0).error, ErrorCode::kUnknownTopicOrPartition);
}

}  // namespace
}  // namespace barnabas::partition
