// What the replicas of a broker go through: created, restarted, deleted, judged strays, damaged.

#include "broker/partition/partitions.h"

#include <algorithm>

#include "broker/partition/testing/one_broker.h"
#include "storage/journal/journal.h"
#include "storage/journal/replay.h"
#include "storage/log/testing/batches.h"

namespace barnabas::partition {
namespace {

using kafka::ErrorCode;
using metadata::TopicPartition;
using std::chrono::milliseconds;
using std::chrono::seconds;

class PartitionsTest : public OneBroker {};

TEST_F(PartitionsTest, ACreatedPartitionTakesRecordsAtOnce) {
  const TopicPartition id = create("board");
  EXPECT_EQ(produce(id), ErrorCode::kNone);
  EXPECT_TRUE(disk.exists("/data/board-0/partition.metadata"));
}

TEST_F(PartitionsTest, AcknowledgedRecordsSurviveAPowerCut) {
  const TopicPartition id = create("board");
  for (int i = 0; i < 5; ++i) ASSERT_EQ(produce(id), ErrorCode::kNone);
  restart(/*power_cut=*/true);
  ASSERT_NE(partitions->find(id), nullptr);
  EXPECT_EQ(partitions->find(id)->view().log_end, Offset{5});
}

TEST_F(PartitionsTest, S9_AfterARestartItDoesNotLeadUntilTheEpochIsNewer) {
  const TopicPartition id = create("board");
  // Two batches: one alone in an impossible epoch counts as a damaged epoch field (S35).
  for (int i = 0; i < 2; ++i) ASSERT_EQ(produce(id), ErrorCode::kNone);
  restart(true);
  apply_whole(true);
  EXPECT_FALSE(partitions->find(id)->view().leading);
  EXPECT_EQ(produce(id), ErrorCode::kNotLeaderOrFollower);
  bump(id);
  EXPECT_EQ(produce(id), ErrorCode::kNone);
}

TEST_F(PartitionsTest, ACleanStopAndStartKeepsHighWatermarksAndScansNothing) {
  const TopicPartition id = create("board");
  for (int i = 0; i < 3; ++i) ASSERT_EQ(produce(id), ErrorCode::kNone);
  ASSERT_TRUE(partitions->stop().ok());
  ASSERT_TRUE(directory->mark_clean().ok());
  restart(false);
  EXPECT_TRUE(directory->was_clean());
  EXPECT_EQ(partitions->find(id)->view().high_watermark, Offset{3});
}

TEST_F(PartitionsTest, CheckpointsSurviveAPowerCut) {
  const TopicPartition id = create("board");
  for (int i = 0; i < 3; ++i) ASSERT_EQ(produce(id), ErrorCode::kNone);
  tick_for(seconds(6));
  restart(true);
  EXPECT_EQ(partitions->find(id)->view().high_watermark, Offset{3});
  EXPECT_EQ(directory->recovery_points().at({"board", 0}), Offset{3});
}

TEST_F(PartitionsTest, S13_TheLineageOfAHighWatermarkIsWrittenDownWithIt) {
  const TopicPartition id = create("board", /*lineage=*/4);
  ASSERT_EQ(produce(id), ErrorCode::kNone);
  tick_for(seconds(6));
  EXPECT_EQ(storage::read_file(disk, "/data/lineage-checkpoint").value(), "0\n1\nboard 0 4 1\n");
  restart(true);
  EXPECT_EQ(partitions->find(id)->view().high_watermark, Offset{1});
}

TEST_F(PartitionsTest, ADeletedTopicGoesAndItsNamesakeStartsEmpty) {
  const TopicPartition old = create("board");
  ASSERT_EQ(produce(old), ErrorCode::kNone);
  tick_for(seconds(61));
  remove(old);
  EXPECT_EQ(partitions->find(old), nullptr);
  EXPECT_TRUE(has_name("-delete"));
  const TopicPartition again = create("board");
  EXPECT_EQ(partitions->find(again)->view().log_end, Offset{0});
  EXPECT_EQ(partitions->find(again)->view().high_watermark, Offset{0});
  EXPECT_EQ(produce(again), ErrorCode::kNone);
  restart(true);
  EXPECT_EQ(partitions->find(old), nullptr);
  EXPECT_EQ(partitions->find(again)->view().log_end, Offset{1});
}

TEST_F(PartitionsTest, ANamesakeInheritsNothingThatAFullDiskKeptWrittenDown) {
  const TopicPartition old = create("board");
  for (int i = 0; i < 5; ++i) ASSERT_EQ(produce(old), ErrorCode::kNone);
  tick_for(seconds(61));
  disk.set_capacity(1);
  remove(old);
  disk.set_capacity(UINT64_MAX);
  const TopicPartition again = create("board");
  ASSERT_EQ(produce(again), ErrorCode::kNone);
  restart(true);
  ASSERT_NE(partitions->find(again), nullptr);
  EXPECT_EQ(partitions->find(again)->view().log_end, Offset{1});
}

TEST_F(PartitionsTest, ANamesakeInheritsNothingThatACrashKeptWrittenDown) {
  const TopicPartition old = create("board");
  for (int i = 0; i < 5; ++i) ASSERT_EQ(produce(old), ErrorCode::kNone);
  tick_for(seconds(61));
  // The directory was retired, and then the power was cut.
  down();
  disk.kill();
  ASSERT_TRUE(disk.remove_directory("/data/board-0").ok());
  start();
  remove(old);
  const TopicPartition again = create("board");
  ASSERT_EQ(produce(again), ErrorCode::kNone);
  restart(true);
  ASSERT_NE(partitions->find(again), nullptr);
  EXPECT_EQ(partitions->find(again)->view().log_end, Offset{1});
}

// The loop that follows the metadata sends the heartbeats, too.
TEST_F(PartitionsTest, ManyPartitionsThatGoTogetherAreForgottenTogether) {
  proto::Decision decision;
  for (int i = 0; i < 20; ++i) {
    const TopicPartition id = create(absl::StrCat("board", i));
    ASSERT_EQ(produce(id), ErrorCode::kNone);
    decision.add_records()->mutable_remove_topic()->set_id(id.topic.bytes());
  }
  tick_for(seconds(61));
  const uint64_t before = disk.syncs_completed();
  apply(decision);
  EXPECT_LT(disk.syncs_completed() - before, 10u);
  restart(true);
  EXPECT_TRUE(directory->high_watermarks().empty());
  EXPECT_TRUE(directory->recovery_points().empty());
}

TEST_F(PartitionsTest, ADamagedReplicaOfADeletedTopicMakesRoomForItsNamesake) {
  const TopicPartition bad = create("board");
  ASSERT_EQ(produce(bad), ErrorCode::kNone);
  tick_for(seconds(61));
  down();
  disk.kill();
  disk.cut_tail("/data/board-0/00000000000000000000.log", 10);
  start();
  apply_whole(/*registered=*/true);
  ASSERT_EQ(partitions->find(bad), nullptr);
  remove(bad);
  EXPECT_TRUE(has_name("-delete"));
  const TopicPartition again = create("board");
  EXPECT_EQ(produce(again), ErrorCode::kNone);
  EXPECT_TRUE(partitions->stop().ok());
}

TEST_F(PartitionsTest, S8_NothingIsJudgedAStrayBeforeTheImageHasReachedTheRegistration) {
  const TopicPartition id = create("board");
  ASSERT_EQ(produce(id), ErrorCode::kNone);
  const metadata::Image full = metadata::Image::from_proto(image.to_proto());
  restart(true);
  image = metadata::Image{};  // an old image, from before the topic
  apply_whole(/*registered=*/false);
  EXPECT_NE(partitions->find(id), nullptr);
  EXPECT_TRUE(disk.exists("/data/board-0"));
  image = metadata::Image::from_proto(full.to_proto());
  apply_whole(/*registered=*/true);
  EXPECT_NE(partitions->find(id), nullptr);
}

// The replica is gone from the disk: no log could tell that the epoch is an earlier process's.
TEST_F(PartitionsTest, S9_NoReplicaLeadsByAnImageFromBeforeTheRegistration) {
  const TopicPartition id = create("board");
  down();
  disk.kill();
  ASSERT_TRUE(disk.rename("/data/board-0", "/data/elsewhere").ok());
  start();
  apply_whole(/*registered=*/false);
  EXPECT_EQ(partitions->find(id), nullptr);
  EXPECT_FALSE(disk.exists("/data/board-0"));
  apply_whole(/*registered=*/true);
  EXPECT_NE(partitions->find(id), nullptr);
}

TEST_F(PartitionsTest, S8_AStrayIsSetAsideAndNotDeleted) {
  const TopicPartition id = create("board");
  ASSERT_EQ(produce(id), ErrorCode::kNone);
  restart(true);
  image = metadata::Image{};
  apply_whole(/*registered=*/false);
  apply_whole(/*registered=*/true);
  EXPECT_EQ(partitions->find(id), nullptr);
  EXPECT_FALSE(disk.exists("/data/board-0"));
  EXPECT_TRUE(has_name("-stray"));
}

TEST_F(PartitionsTest, S18_ADiskThatFailsDuringRecoveryIsAFailedDiskAndNotADamagedReplica) {
  const TopicPartition id = create("board");
  ASSERT_EQ(produce(id), ErrorCode::kNone);
  down();
  disk.kill();
  ASSERT_NO_FATAL_FAILURE(open());
  disk.fail_syncs(-1);
  EXPECT_TRUE(absl::IsInternal(partitions->recover(/*clean=*/false)));
}

TEST_F(PartitionsTest, S18_AWriteThatTheSystemRefusesConcernsTheWholeDirectory) {
  const TopicPartition id = create("board");
  ASSERT_EQ(produce(id), ErrorCode::kNone);
  EXPECT_TRUE(log_directory->failed().ok());
  disk.fail_writes("board-0");
  EXPECT_NE(produce(id), ErrorCode::kNone);
  tick_for(seconds(2));
  EXPECT_TRUE(absl::IsInternal(log_directory->failed()));
}

TEST_F(PartitionsTest, DirectoriesWithoutAReadableTopicIdAreSetAsideAndTheReplicasMadeAnew) {
  const TopicPartition one = create("one");
  const TopicPartition two = create("two");
  down();
  disk.kill();
  ASSERT_TRUE(disk.unlink("/data/topic-checkpoint").ok());  // it would restore the ids
  for (const char* name : {"/data/one-0/partition.metadata", "/data/two-0/partition.metadata"}) {
    ASSERT_TRUE(storage::replace_file(disk, name, "").ok());
  }
  start();
  apply_whole(/*registered=*/true);
  for (const TopicPartition& id : {one, two}) {
    ASSERT_NE(partitions->find(id), nullptr);
    EXPECT_EQ(partitions->find(id)->view().log_end, Offset{0});
  }
  EXPECT_TRUE(has_name("-stray"));
}

TEST_F(PartitionsTest, ADamagedReplicaIsOfflineAndTheOthersServe) {
  const TopicPartition bad = create("bad");
  const TopicPartition good = create("good");
  for (int i = 0; i < 3; ++i) {
    ASSERT_EQ(produce(bad), ErrorCode::kNone);
    ASSERT_EQ(produce(good), ErrorCode::kNone);
  }
  // By then it is written down that this was durable, so that it is not cut as a torn end.
  tick_for(seconds(6));
  down();
  disk.kill();
  disk.flip_bit("/data/bad-0/00000000000000000000.log", 70, 1);
  disk.cut_tail("/data/bad-0/00000000000000000000.log", 80);
  start();
  EXPECT_EQ(partitions->find(bad), nullptr);
  EXPECT_EQ(proposer.lost, std::vector<TopicPartition>{bad});  // so that nobody elects it
  ASSERT_NE(partitions->find(good), nullptr);
  EXPECT_EQ(partitions->find(good)->view().log_end, Offset{3});
  EXPECT_FALSE(partitions->stop().ok());  // so the next start looks at it again
}

// What retention has set aside is removed as fast as it comes.
TEST_F(PartitionsTest, ManyDeletedSegmentsAreRemovedInOneGo) {
  const TopicPartition id = create("board");
  configure("board", "segment.bytes", "100");
  for (int i = 0; i < 100; ++i) ASSERT_EQ(produce(id), ErrorCode::kNone);
  partitions->find(id)->delete_records(kNoOffset, loop->now() + seconds(1), *loop,
                                       [](const DeleteRecordsResult&) {});
  const auto set_aside = [&] {
    const std::vector<std::string> files = *disk.list("/data/board-0");
    return std::count_if(files.begin(), files.end(),
                         [](const std::string& name) { return name.ends_with(".deleted"); });
  };
  tick_for(seconds(3));
  ASSERT_GT(set_aside(), 50);
  tick_for(seconds(80));
  EXPECT_EQ(set_aside(), 0);
}

// Two replicas; this one leads alone, and what it holds on disk is damaged.
class DamagedReplica : public PartitionsTest {
 protected:
  DamagedReplica() {
    id_ = create("board");
    proto::PartitionChange change = next();
    change.mutable_replicas()->add_ids(1);
    change.mutable_replicas()->add_ids(2);
    for (int i = 0; i < 2; ++i) change.add_directories(Uuid::make(*random).bytes());
    commit(change);
    EXPECT_EQ(produce(id_), ErrorCode::kNone);
    tick_for(seconds(61));  // it is written down that what is there was durable
  }
  proto::PartitionChange next() {
    proto::PartitionChange change;
    change.set_topic_id(id_.topic.bytes());
    change.set_partition_epoch(image.partition(id_)->partition_epoch.next().value());
    return change;
  }
  void commit(const proto::PartitionChange& change) {
    proto::Decision decision;
    *decision.add_records()->mutable_partition_change() = change;
    apply(decision);
  }
  // The other one leads, and `eligible` are those that may follow it.
  void other_leads(const std::vector<int32_t>& eligible) {
    proto::PartitionChange change = next();
    change.mutable_in_sync()->add_ids(2);
    change.mutable_eligible();
    for (const int32_t broker : eligible) change.mutable_eligible()->add_ids(broker);
    change.set_leader(2);
    change.set_leader_epoch(++epoch);
    commit(change);
  }
  // Nothing of the log is in memory after a start.
  void damage_and_read() {
    restart(/*power_cut=*/false);
    apply_whole(true);
    bump(id_);
    disk.flip_bit("/data/board-0/00000000000000000000.log", 66, 1);
    FetchArgs args;
    args.offset = Offset{0};
    args.max_bytes = 1000;
    EXPECT_EQ(partitions->find(id_)->fetch(args).error, ErrorCode::kKafkaStorageError);
    EXPECT_EQ(proposer.lost, std::vector<TopicPartition>{id_});
  }
  bool serves() {
    const auto here = partitions->find(id_);
    return here != nullptr && here->view().trouble.empty();
  }
  TopicPartition id_;
};

TEST_F(DamagedReplica, S25_IsCopiedAnewAtTheNextStartIfAnotherLeadsByThen) {
  damage_and_read();
  other_leads({});
  EXPECT_FALSE(serves()) << "its leader may still think that it has everything";
  EXPECT_FALSE(has_name("-stray"));
  proposer.lost.clear();
  // A start would not find it: whoever has found it says so.
  disk.flip_bit("/data/board-0/00000000000000000000.log", 66, 1);
  restart(/*power_cut=*/true);
  EXPECT_EQ(proposer.lost, std::vector<TopicPartition>{id_});
  apply_whole(true);
  EXPECT_TRUE(serves());
  EXPECT_EQ(partitions->find(id_)->view().log_end, Offset{0});
  EXPECT_EQ(proposer.back, std::vector<TopicPartition>{id_});
  EXPECT_TRUE(has_name("-old"));
}

// It had left both sets before: the controller has nothing to commit that would tell of it.
TEST_F(DamagedReplica, S25_IsMarkedAlsoIfNobodyCountedOnIt) {
  restart(/*power_cut=*/false);
  apply_whole(true);
  other_leads({});
  disk.flip_bit("/data/board-0/00000000000000000000.log", 66, 1);
  EXPECT_TRUE(
      absl::IsDataLoss(partitions->find(id_)->read_log(Offset{0}, 100, Offset{1}).status()));
  tick_for(seconds(2));
  EXPECT_TRUE(disk.exists("/data/board-0/damaged"));
}

TEST_F(DamagedReplica, S25_IsKeptForAsLongAsItMayBeElected) {
  damage_and_read();
  other_leads({1});
  restart(/*power_cut=*/true);
  apply_whole(true);
  EXPECT_EQ(partitions->find(id_), nullptr);
  EXPECT_FALSE(has_name("-stray"));
  EXPECT_FALSE(disk.exists("/data/board-0/damaged"));
}

TEST_F(DamagedReplica, S25_ThatLeadsAloneIsKept) {
  damage_and_read();
  apply_whole(true);
  // Also when the checkpoints have been written without it.
  for (int i = 0; i < 2; ++i) {
    restart(/*power_cut=*/true);
    apply_whole(true);
    tick_for(seconds(61));
    EXPECT_EQ(partitions->find(id_), nullptr);
    EXPECT_FALSE(has_name("-stray"));
  }
  // What is left of it can be had again once the file is whole.
  disk.flip_bit("/data/board-0/00000000000000000000.log", 66, 1);
  restart(/*power_cut=*/true);
  EXPECT_EQ(partitions->find(id_)->view().log_end, Offset{1});
}

// What only the journal had of it was acknowledged, too.
TEST_F(DamagedReplica, S25_ThatIsKeptKeepsWhatTheJournalHasOfIt) {
  down();
  disk.kill();
  const std::string log = "/data/board-0/00000000000000000000.log";
  const std::string first = *storage::read_file(disk, log);
  const auto last = kafka::BatchStream(first).next();
  ASSERT_TRUE(last.has_value());
  const std::string next = storage::stored(storage::client_batch(1, "x"), 1, epoch);
  auto journal = *storage::Journal::open(disk, *random, {.directory = kPath});
  const auto wanted = journal->wanted({});
  journal->add(*wanted, storage::Journal::make(disk, *wanted), {});
  storage::SyncSet names;
  journal->add_names(names);
  ASSERT_TRUE(disk.sync_and_wait(names).ok());
  journal->synced();
  ASSERT_GT(journal->room({}), 0U);
  const std::vector<storage::JournalEntry> entries = {
      {{id_.topic, id_.index}, Offset{1}, storage::link_of(*last), Buffer::own(next)}};
  storage::SyncSet round;
  round.write = journal->write(entries, {});
  ASSERT_TRUE(disk.sync_and_wait(round).ok());

  disk.flip_bit(log, 66, 1);
  for (int i = 0; i < 2; ++i) {
    start();
    tick_for(seconds(61));
    ASSERT_EQ(partitions->find(id_), nullptr);
    EXPECT_FALSE(has_name(".journal"));
    down();
    disk.kill();
  }
  disk.flip_bit(log, 66, 1);  // it was restored
  start();
  ASSERT_NE(partitions->find(id_), nullptr);
  EXPECT_EQ(partitions->find(id_)->view().log_end, Offset{2});
  EXPECT_FALSE(has_name(".journal"));
}

TEST_F(DamagedReplica, S10_AReplicaThatIsCountedOnIsNotRecreatedEmptyIfItsDirectoryIsGone) {
  down();
  disk.kill();
  ASSERT_TRUE(disk.remove_directory("/data/board-0").ok());
  for (int round = 0; round < 2; ++round) {
    SCOPED_TRACE(round);
    proposer.lost.clear();
    start();
    apply_whole(true);
    EXPECT_EQ(partitions->find(id_), nullptr);
    EXPECT_EQ(proposer.lost, std::vector<TopicPartition>{id_});
    tick_for(seconds(61));
    down();
    disk.kill();
  }
  start();
  apply_whole(true);
  other_leads({});
  EXPECT_TRUE(serves());
  EXPECT_EQ(partitions->find(id_)->view().log_end, Offset{0});
  EXPECT_EQ(proposer.back, std::vector<TopicPartition>{id_});
}

TEST_F(DamagedReplica, S10_AReplicaThatLostItsTopicIdIsNotRecreatedEmpty) {
  down();
  disk.kill();
  ASSERT_TRUE(disk.unlink("/data/topic-checkpoint").ok());  // it would restore the id
  ASSERT_TRUE(storage::replace_file(disk, "/data/board-0/partition.metadata", "").ok());
  start();
  apply_whole(true);
  EXPECT_EQ(partitions->find(id_), nullptr);
  EXPECT_EQ(proposer.lost, std::vector<TopicPartition>{id_});
  other_leads({});
  EXPECT_TRUE(serves());
}

TEST_F(DamagedReplica, S25_ThatCouldNotBeOpenedIsCopiedAnewToo) {
  down();
  disk.kill();
  disk.cut_tail("/data/board-0/00000000000000000000.log", 10);
  start();
  ASSERT_EQ(partitions->find(id_), nullptr);
  apply_whole(true);
  EXPECT_EQ(partitions->find(id_), nullptr);
  other_leads({});
  EXPECT_TRUE(serves());
  EXPECT_EQ(proposer.back, std::vector<TopicPartition>{id_});
  EXPECT_TRUE(partitions->stop().ok());
}

TEST_F(PartitionsTest, ATopicsSettingsReachItsPartitions) {
  const TopicPartition id = create("board");
  configure("board", "max.message.bytes", "10");
  EXPECT_EQ(produce(id), ErrorCode::kMessageTooLarge);
}

// The replicas are not told of the topics' new limit, so each one that has it has been visited.
TEST_F(PartitionsTest, ASmallChangeVisitsOnlyTheReplicasThatItConcerns) {
  const auto change = [](proto::ResourceType type, const std::string& name, const char* key) {
    proto::Decision decision;
    proto::Config& config = *decision.add_records()->mutable_config();
    config.set_type(type);
    config.set_name(name);
    config.set_key(key);
    config.set_value("10");
    return decision;
  };
  for (const int topics : {3, 30}) {
    const std::string prefix = std::to_string(topics) + "-";
    std::vector<TopicPartition> ids;
    for (int i = 0; i < topics; ++i) {
      ids.push_back(create(prefix + std::to_string(i)));
      index = index.next();
      image.apply(index,
                  change(proto::RESOURCE_TOPIC, prefix + std::to_string(i), "max.message.bytes"));
    }
    const auto visited = [&] {
      return std::ranges::count_if(
          ids, [&](const auto& id) { return produce(id) == ErrorCode::kMessageTooLarge; });
    };
    apply(change(proto::RESOURCE_CLIENT_QUOTA, "user=ann", "producer_byte_rate"));
    EXPECT_EQ(visited(), 0);
    configure(prefix + "1", "retention.ms", "1000000");
    EXPECT_EQ(visited(), 1);
    apply(change(proto::RESOURCE_BROKER, "", "log.retention.hours"));
    EXPECT_EQ(visited(), topics);
  }
}

}  // namespace
}  // namespace barnabas::partition
