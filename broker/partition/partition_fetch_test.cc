// What consumers and replicas may read, and when they are woken.

#include <future>
#include <optional>
#include <utility>

#include "broker/partition/testing/two_nodes.h"
#include "storage/log/resources.h"
#include "storage/log/testing/batches.h"

namespace barnabas::partition {
namespace {

using kafka::ErrorCode;
using std::chrono::milliseconds;
using std::chrono::seconds;

class PartitionFetch : public TwoNodes {};

TEST_F(PartitionFetch, ConsumersNeverReadPastTheHighWatermark) {
  lead(kSelf);
  a.produce({});
  run();
  EXPECT_EQ(a.fetch(0).records.size(), 0u);
  EXPECT_EQ(a.fetch(1).error, ErrorCode::kNone);  // between high watermark and log end
  EXPECT_EQ(a.fetch(2).error, ErrorCode::kOffsetOutOfRange);
  replicate(a, b);
  EXPECT_GT(a.fetch(0).records.size(), 0u);
  EXPECT_EQ(a.fetch(0).high_watermark, Offset{1});
}

TEST_F(PartitionFetch, S16_AFetchThatSaysSoIsADurableReport) {
  lead(kSelf);
  a.produce({});
  EXPECT_EQ(copy(a, b), AfterFetch::kContinueAfterFlush);
  EXPECT_FALSE(b.partition->fetch_position(kSelf)->on_disk);
  run();
  EXPECT_TRUE(b.partition->fetch_position(kSelf)->on_disk);
  copy(a, b);
  EXPECT_EQ(a.partition->view().high_watermark, Offset{0});  // it is there, but perhaps in memory
  copy(a, b, /*reports=*/true);
  EXPECT_EQ(a.partition->view().high_watermark, Offset{1});
  EXPECT_FALSE(b.partition->report_due(kSelf).has_value());  // the answer has confirmed it
}

TEST_F(PartitionFetch, S15_AFetchOfAnotherEpochReportsNothing) {
  lead(kSelf);
  a.produce({});
  copy(a, b);
  run();
  FetchArgs args;
  args.offset = Offset{1};
  args.leader_epoch = LeaderEpoch{1};
  args.last_fetched_epoch = LeaderEpoch{1};
  args.local_start = Offset{0};
  args.on_disk = true;
  args.replica = ReplicaIdentity{kOther, BrokerEpoch{11}, {}};  // of an earlier incarnation
  EXPECT_EQ(a.partition->fetch(args).error, ErrorCode::kStaleBrokerEpoch);
  args.replica->epoch = BrokerEpoch{12};
  lead(kSelf);
  EXPECT_EQ(a.partition->fetch(args).error, ErrorCode::kFencedLeaderEpoch);
  // Another record in its place: the follower is to cut its log.
  args.leader_epoch = LeaderEpoch{2};
  args.offset = Offset{2};
  EXPECT_TRUE(a.partition->fetch(args).diverging.has_value());
  EXPECT_EQ(a.partition->view().high_watermark, Offset{0});
}

TEST_F(PartitionFetch, AFetchInAnotherEpochIsRefused) {
  lead(kSelf);
  lead(kSelf);
  FetchArgs args;
  args.max_bytes = 100;
  args.offset = Offset{0};
  args.leader_epoch = LeaderEpoch{1};
  EXPECT_EQ(a.partition->fetch(args).error, ErrorCode::kFencedLeaderEpoch);
  args.leader_epoch = LeaderEpoch{3};
  EXPECT_EQ(a.partition->fetch(args).error, ErrorCode::kUnknownLeaderEpoch);
}

TEST_F(PartitionFetch, ASleepingConsumerIsWokenByACommitAndAReplicaByAnAppend) {
  lead(kSelf);
  auto consumer = std::make_shared<CountingWaiter>();
  auto replica = std::make_shared<CountingWaiter>();
  FetchArgs args;
  args.offset = Offset{0};
  EXPECT_FALSE(a.partition->watch(args, consumer));
  args.replica = ReplicaIdentity{kOther, BrokerEpoch{12}, {}};
  EXPECT_FALSE(a.partition->watch(args, replica));
  a.produce({});
  EXPECT_EQ(replica->wakes, 1);
  EXPECT_EQ(consumer->wakes, 0);
  replicate(a, b);
  EXPECT_EQ(consumer->wakes, 1);
  EXPECT_TRUE(a.partition->watch(args, replica));  // there is news already
}

TEST_F(PartitionFetch, SleepersAreWokenWhenTheLeadershipEnds) {
  lead(kSelf);
  auto consumer = std::make_shared<CountingWaiter>();
  FetchArgs args;
  args.offset = Offset{0};
  EXPECT_FALSE(a.partition->watch(args, consumer));
  lead(kOther);
  EXPECT_EQ(consumer->wakes, 1);
  EXPECT_TRUE(a.partition->watch(args, consumer));
}

TEST_F(PartitionFetch, S26_LatestWaitsUntilTheHighWatermarkHasReachedTheEpoch) {
  lead(kSelf);
  a.produce({});
  copy(a, b);
  run();
  lead(kOther);  // has the record, and does not know that it is committed
  ListOffsetsArgs args;
  EXPECT_EQ(b.partition->list_offsets(args).error, ErrorCode::kOffsetNotAvailable);
  args.kind = ListOffsetsKind::kEarliest;
  EXPECT_EQ(b.partition->list_offsets(args).error, ErrorCode::kNone);
  replicate(b, a);
  args.kind = ListOffsetsKind::kLatest;
  EXPECT_EQ(b.partition->list_offsets(args).offset, Offset{1});
}

TEST_F(PartitionFetch, S26_TheLargestTimestampWaitsForThatToo) {
  lead(kSelf);
  a.produce({});
  replicate(a, b);
  run();
  a.produce({});
  copy(a, b);
  copy(a, b);
  run();
  // The leader learns that it is committed, and its follower is not told.
  a.partition->report({kOther, BrokerEpoch{12}, {}}, b.partition->report_due(kSelf).value());
  ListOffsetsArgs args;
  args.kind = ListOffsetsKind::kMaxTimestamp;
  ASSERT_EQ(a.partition->list_offsets(args).offset, Offset{1});
  lead(kOther);
  EXPECT_EQ(b.partition->list_offsets(args).error, ErrorCode::kOffsetNotAvailable);
  replicate(b, a);
  EXPECT_EQ(b.partition->list_offsets(args).offset, Offset{1});
}

// ---- What clients have made of it ----

// Stored unopened, as it came: no replica is the worse for it.
TEST_F(PartitionFetch, ABatchThatNobodyCanOpenTakesNoReplicaOutOfService) {
  a.settings.strict_validation = false;
  a.partition->update_settings(a.settings);
  lead(kSelf);
  const int64_t now = a.loop.clock().wall().time_since_epoch().count();
  const std::string rubbish =
      storage::with_payload(storage::record_at(now, "v"), kafka::Codec::kZstd, "rubbish");
  EXPECT_FALSE(a.produce_bytes(Buffer::own(rubbish), -1, seconds(30)).has_value());
  replicate(a, b);
  for (const BrokerId leader : {kSelf, kOther}) {
    Node& node = leader == kSelf ? a : b;
    ListOffsetsArgs args;
    for (const ListOffsetsKind kind :
         {ListOffsetsKind::kTimestamp, ListOffsetsKind::kMaxTimestamp}) {
      args.kind = kind;
      args.timestamp_ms = now;
      const ListOffsetsResult answer = node.partition->list_offsets(args);
      EXPECT_EQ(answer.error, ErrorCode::kNone);
      EXPECT_EQ(answer.offset, Offset{0});
      EXPECT_EQ(answer.timestamp_ms, now);
    }
    EXPECT_TRUE(node.proposer.lost.empty());
    if (leader == kSelf) {
      lead(kOther);
      replicate(b, a);
    }
  }
}

// ---- What has to come from the disk ----

TEST_F(TwoNodes, AFollowerThatIsSomeLargeBatchesBehindIsServedFromMemory) {
  lead(kSelf);
  for (int i = 0; i < 8; ++i) a.produce({.value = std::string(900'000, 'v')});
  const uint64_t before = a.disk.bytes_read();
  replicate(a, b);
  EXPECT_EQ(a.partition->view().high_watermark, Offset{8});
  EXPECT_EQ(a.disk.bytes_read(), before);
  // What is committed makes room.
  a.produce({});
  EXPECT_GT(a.fetch(0).records.size(), 0u);
  EXPECT_GT(a.disk.bytes_read(), before);
}

class PartitionWithoutTail : public TwoNodes {
 protected:
  // Two replicas hold one record; the log of one of them keeps nothing in memory.
  PartitionWithoutTail() {
    a.close_objects();
    a.options.resources =
        std::make_shared<storage::LogResources>(storage::ResourceLimits{.tail_cache_bytes = 0});
    a.reopen();
    lead(kSelf);
    a.produce({});
    replicate(a, b);
    EXPECT_GT(a.fetch(0).records.size(), 0u);
  }
};

TEST_F(PartitionWithoutTail, AReadThatWaitsForTheDiskLetsProducersGoOn) {
  // On a thread of its own, so that the test ends even if the lock is held.
  std::future<std::optional<ProduceResult>> produced;
  bool taken = false;
  for (const bool by_coordinator : {false, true}) {
    a.disk.make_cold(".log", [&] {
      produced = std::async(std::launch::async, [&] { return a.produce({}, /*acks=*/1); });
      taken = produced.wait_for(seconds(10)) == std::future_status::ready;
    });
    const Buffer records = by_coordinator
                               ? a.partition->read_log(Offset{0}, 1, Offset{1}).value_or(Buffer())
                               : a.fetch(0).records;
    EXPECT_GT(records.size(), 0u);
    EXPECT_TRUE(std::exchange(taken, false));
    EXPECT_EQ(produced.get()->error, ErrorCode::kNone);
  }
}

TEST_F(PartitionWithoutTail, ACachedReadLetsProducersGoOn) {
  std::future<std::optional<ProduceResult>> produced;
  bool taken = false;
  for (const bool by_coordinator : {false, true}) {
    a.disk.before_next_cached_read([&] {
      produced = std::async(std::launch::async, [&] { return a.produce({}, /*acks=*/1); });
      taken = produced.wait_for(seconds(10)) == std::future_status::ready;
    });
    const Buffer records = by_coordinator
                               ? a.partition->read_log(Offset{0}, 1, Offset{1}).value_or(Buffer())
                               : a.fetch(0).records;
    EXPECT_GT(records.size(), 0u);
    ASSERT_TRUE(std::exchange(taken, false));
    EXPECT_EQ(produced.get()->error, ErrorCode::kNone);
  }
}

TEST_F(PartitionWithoutTail, ChangesDuringACachedReadTakeEffect) {
  a.disk.before_next_cached_read([&] { lead(kOther); });
  const FetchResult answer = a.fetch(0);
  EXPECT_EQ(answer.error, ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(answer.records.size(), 0u);
}

TEST_F(PartitionWithoutTail, ChangesDuringADiskReadTakeEffect) {
  a.disk.make_cold(".log", [&] { lead(kOther); });
  const FetchResult answer = a.fetch(0);
  EXPECT_EQ(answer.error, ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(answer.records.size(), 0u);
}

TEST_F(PartitionWithoutTail, ASearchThatWaitsForTheDiskLetsProducersGoOn) {
  std::future<std::optional<ProduceResult>> produced;
  bool taken = false;
  for (const ListOffsetsKind kind : {ListOffsetsKind::kTimestamp, ListOffsetsKind::kMaxTimestamp}) {
    a.disk.make_cold(".log", [&] {
      produced = std::async(std::launch::async, [&] { return a.produce({}, /*acks=*/1); });
      taken = produced.wait_for(seconds(10)) == std::future_status::ready;
    });
    EXPECT_EQ(a.partition->list_offsets({.kind = kind, .timestamp_ms = 0}).offset, Offset{0});
    ASSERT_TRUE(std::exchange(taken, false));
    EXPECT_EQ(produced.get()->error, ErrorCode::kNone);
  }
}

// ---- What the disk has changed ----

class PartitionOnABadDisk : public PartitionWithoutTail {
 protected:
  PartitionOnABadDisk() { a.disk.flip_bit("/data/topic-0/00000000000000000000.log", 66, 0); }
  void expect_that_another_is_to_lead() {
    ASSERT_EQ(a.proposer.lost.size(), 1u);
    EXPECT_NE(a.proposer.lost[0].find("damaged"), std::string::npos) << a.proposer.lost[0];
    EXPECT_EQ(a.fetch(0).error, ErrorCode::kKafkaStorageError);
    EXPECT_EQ(a.produce({})->error, ErrorCode::kKafkaStorageError);
    lead(kOther);
    EXPECT_GT(b.fetch(0).records.size(), 0u);
  }
};

TEST_F(PartitionOnABadDisk, S25_ADamagedBatchIsServedToNoConsumer) {
  const FetchResult answer = a.fetch(0);
  EXPECT_EQ(answer.error, ErrorCode::kKafkaStorageError);
  EXPECT_EQ(answer.records.size(), 0u);
  expect_that_another_is_to_lead();
}

TEST_F(PartitionOnABadDisk, S25_ADamagedBatchIsServedToNoReplica) {
  FetchArgs args;
  args.offset = Offset{0};
  args.max_bytes = 1000;
  args.leader_epoch = image.leader_epoch;
  args.replica = ReplicaIdentity{kOther, BrokerEpoch{12}, {}};
  const FetchResult answer = a.partition->fetch(args);
  EXPECT_EQ(answer.error, ErrorCode::kKafkaStorageError);
  EXPECT_EQ(answer.records.size(), 0u);
  expect_that_another_is_to_lead();
}

TEST_F(PartitionOnABadDisk, S25_ACoordinatorLoadsNothingFromADamagedBatch) {
  EXPECT_TRUE(absl::IsDataLoss(a.partition->read_log(Offset{0}, 1 << 20, Offset{1}).status()));
  expect_that_another_is_to_lead();
}

TEST_F(PartitionOnABadDisk, S25_NoTimestampIsLookedUpInADamagedBatch) {
  ListOffsetsArgs args;
  args.kind = ListOffsetsKind::kTimestamp;
  args.timestamp_ms = 0;
  EXPECT_EQ(a.partition->list_offsets(args).error, ErrorCode::kKafkaStorageError);
  EXPECT_EQ(a.proposer.lost.size(), 1u);
}

// ---- The closest replica (KIP-392) ----

class ClosestReplica : public TwoNodes {
 protected:
  FetchResult ask(Node& node, int64_t offset, std::vector<BrokerId> nearby = {}) {
    FetchArgs args;
    args.offset = Offset{offset};
    args.max_bytes = 1 << 20;
    args.any_replica = true;
    args.nearby.assign(nearby.begin(), nearby.end());
    return node.partition->fetch(args);
  }
};

TEST_F(ClosestReplica, AFollowerServesConsumersUpToTheHighWatermarkThatItKnows) {
  lead(kSelf);
  a.produce({});
  copy(a, b);
  run();
  EXPECT_EQ(b.partition->view().log_end, Offset{1});
  EXPECT_EQ(ask(b, 0).records.size(), 0u) << "not known to be committed";
  EXPECT_EQ(ask(b, 1).error, ErrorCode::kNone);
  EXPECT_EQ(ask(b, 2).error, ErrorCode::kOffsetOutOfRange);
  replicate(a, b);
  EXPECT_GT(ask(b, 0).records.size(), 0u);
  EXPECT_EQ(ask(b, 0).high_watermark, Offset{1});
}

TEST_F(ClosestReplica, AFollowerThatHasNotAgreedWithItsLeaderServesNobody) {
  lead(kSelf);
  a.produce({});
  replicate(a, b);
  lead(kSelf);
  EXPECT_EQ(ask(b, 0).error, ErrorCode::kNotLeaderOrFollower);
  copy(a, b);
  EXPECT_EQ(ask(b, 0).error, ErrorCode::kNone);
}

TEST_F(ClosestReplica, AFollowerSendsThoseAwayWhoWantALeader) {
  lead(kSelf);
  a.produce({});
  replicate(a, b);
  EXPECT_EQ(b.fetch(0).error, ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(b.fetch(0, ReplicaIdentity{kSelf, BrokerEpoch{11}, {}}).error,
            ErrorCode::kNotLeaderOrFollower);
}

TEST_F(ClosestReplica, ALeaderNamesAnInSyncFollowerInTheRackThatHasTheOffset) {
  lead(kSelf);
  a.produce({});
  replicate(a, b);
  copy(a, b);
  EXPECT_EQ(ask(a, 0, {kOther}).preferred, kOther);
  EXPECT_EQ(ask(a, 0, {kOther}).records.size(), 0u);
  EXPECT_EQ(ask(a, 0).preferred, kNoBroker);
  a.produce({});
  EXPECT_EQ(ask(a, 2, {kOther}).preferred, kNoBroker) << "the follower does not have it yet";
  image.in_sync = {kSelf};
  commit();
  EXPECT_EQ(ask(a, 0, {kOther}).preferred, kNoBroker) << "not in sync";
}

TEST_F(ClosestReplica, ASleeperAtAFollowerIsWokenWhenItsHighWatermarkMoves) {
  lead(kSelf);
  a.produce({});
  copy(a, b);
  run();
  auto consumer = std::make_shared<CountingWaiter>();
  FetchArgs args;
  args.offset = Offset{0};
  args.any_replica = true;
  EXPECT_FALSE(b.partition->watch(args, consumer));
  replicate(a, b);
  EXPECT_EQ(consumer->wakes, 1);
}

TEST_F(ClosestReplica, ADebuggingClientMayAskAFollowerForItsOffsets) {
  lead(kSelf);
  a.produce({});
  copy(a, b);
  run();
  ListOffsetsArgs args;
  args.replica = true;
  EXPECT_EQ(b.partition->list_offsets(args).error, ErrorCode::kNotLeaderOrFollower);
  args.any_replica = true;
  const ListOffsetsResult answer = b.partition->list_offsets(args);
  EXPECT_EQ(answer.error, ErrorCode::kNone);
  EXPECT_EQ(answer.offset, b.partition->view().log_end);
}

}  // namespace
}  // namespace barnabas::partition
