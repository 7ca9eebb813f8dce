// A replica that was away becomes equal to its leader (S32), and a follower keeps free space.
// broker/scrub/convergence_test.cc draws random histories of the same steps.

#include <numeric>
#include <set>

#include "broker/partition/testing/absent_nodes.h"

namespace barnabas::partition {
namespace {

class PartitionAway : public AbsentNodes {
 protected:
  PartitionAway() { elect(kSelf); }

  void put_all(const std::string& values) {
    for (const char value : values) put(std::string(1, value), std::string(value_bytes_, value));
    run();
  }
  // Enough passes for the leader to remove every marker and tombstone that it may.
  void compact_leader() {
    for (int pass = 0; pass < 8; ++pass) {
      const Batch filler{.producer = 99, .sequence = sequence_++, .value = std::string(300, 'v')};
      ASSERT_EQ(leader().produce(filler, 1)->error, kafka::ErrorCode::kNone);
      run();
      compact(leader());
    }
  }
  void expect_convergence() {
    follower_returns();
    ASSERT_TRUE(catch_up()) << view_of(follower()).trouble;
    EXPECT_EQ(last_stable(follower()), last_stable(leader()));
    EXPECT_EQ(table_of(follower()), table_of(leader()));
  }

  // The base offsets of the batches in the node's *-tail-kept directories.
  static std::vector<int64_t> kept_by(Node& node) {
    std::vector<int64_t> offsets;
    const std::vector<std::string> directories = node.disk.list("/data").value();
    for (const std::string& directory : directories) {
      if (!directory.ends_with(kKeptTailSuffix)) continue;
      const std::vector<std::string> files = node.disk.list("/data/" + directory).value();
      for (const std::string& file : files) {
        const std::string bytes =
            storage::read_file(node.disk, "/data/" + directory + "/" + file).value();
        for (kafka::BatchStream batches(bytes); const auto batch = batches.next();) {
          offsets.push_back(batch->base_offset().value());
        }
      }
    }
    return offsets;
  }
  // The follower keeps an open transaction, whose ABORT marker the leader no longer has.
  void remove_follower_and_compact_its_marker() {
    configure(compacted_settings(400));
    write(a, {7, 0, 0, "aborted", "key"});
    ASSERT_TRUE(catch_up());
    follower_leaves();
    mark(a, marker_of(7, 0, /*commit=*/false));
    remove_follower();
    compact_leader();
  }
  // Broker 2 is forced to lead with offsets 0 to 2. Broker 1 also has `more`.
  void force_election_without(const std::string& more, bool compacted = true) {
    if (compacted) configure(compacted_settings(400));
    put_all("abc");
    ASSERT_TRUE(catch_up());
    follower_leaves();
    put_all(more);
    forced = true;
    leader_fails();
    put_all("xyz");
  }

  int32_t sequence_ = 0;
  size_t value_bytes_ = 1;
};

TEST_F(PartitionAway, S32_AnOldLeaderThatTrimmedKeepsTheRecordsOfTheNewOne) {
  put_all("ab");
  ASSERT_TRUE(catch_up());
  follower_leaves();
  put_all("cdef");
  trim(Offset{4});
  leader_fails();
  put_all("uvwxyz");
  expect_convergence();
  EXPECT_EQ(consume(a, Offset{0}).values(), "abuvwxyz");
}

TEST_F(PartitionAway, S32_AnEmptiedReplicaJoinsALeaderThatMissedTheTrim) {
  for (const char* more : {"", "cd"}) {
    put_all("ab");
    ASSERT_TRUE(catch_up());
    follower_leaves();
    put_all(more);
    trim(kNoOffset);
    leader_fails();
    expect_convergence();
    EXPECT_EQ(view_of(leader()).log_start, Offset{0});
  }
}

TEST_F(PartitionAway, S32_ADivergedReplicaForgetsATransactionWhoseMarkerWasTrimmed) {
  write(a, {7, 0, 0, "aborted"});
  ASSERT_TRUE(catch_up());
  write(a, {8, 0, 0, "never committed"});
  put_all("abc");
  leader_fails();
  mark(b, marker_of(7, 0, /*commit=*/false));
  trim(Offset{2});
  put_all("z");
  expect_convergence();
  EXPECT_EQ(consume(a, Offset{2}).values(), "z");
  EXPECT_TRUE(a.partition->describe_producers().producers.empty());
}

TEST_F(PartitionAway, S32_AReplicaThatOnlyMissedATrimKeepsItsProducers) {
  a.produce({.producer = 5, .sequence = 0}, 1);
  ASSERT_TRUE(catch_up());
  follower_leaves();
  trim(kNoOffset);
  expect_convergence();
  EXPECT_EQ(b.partition->describe_producers().producers.size(), 1U);
}

TEST_F(PartitionAway, AFollowerAboveTheLeadersLogStartIsToldToStartAgain) {
  put_all("ab");
  ASSERT_TRUE(catch_up());
  FetchArgs args;
  args.last_fetched_epoch = view_of(a).leader_epoch;
  follower_leaves();
  args.leader_epoch = view_of(a).leader_epoch;
  args.local_start = Offset{1};
  args.offset = Offset{2};
  args.replica = ReplicaIdentity{kOther, BrokerEpoch{10 + kOther.value()}, {}};
  EXPECT_EQ(a.partition->fetch(args).error, kafka::ErrorCode::kOffsetOutOfRange);
}

TEST_F(PartitionAway, S32_AnEmptiedReplicaForgetsTheProducersOfALostHistory) {
  follower_leaves();
  write(a, {7, 0, 0, "lost"});
  trim(Offset{1});
  leader_fails();
  put_all("ab");
  trim(Offset{1});
  expect_convergence();
  EXPECT_TRUE(a.partition->describe_producers().producers.empty());
}

TEST_F(PartitionAway, S32_ATransactionWithoutBatchesHoldsTheLastStableOffsetOfNoReplica) {
  follower_leaves();
  write(a, {7, 0, 0, "deleted"});
  put_all("ab");
  trim(Offset{2});
  expect_convergence();
  EXPECT_EQ(last_stable(a), 3);

  EXPECT_EQ(write(a, {7, 0, 1, "aborted"}), kafka::ErrorCode::kNone);
  ASSERT_TRUE(catch_up());
  EXPECT_EQ(last_stable(a), 3);
  mark(a, marker_of(7, 0, /*commit=*/false));
  ASSERT_TRUE(catch_up());
  for (Node* node : {&a, &b}) EXPECT_EQ(consume(*node, Offset{2}).values(), "b");
}

TEST_F(PartitionAway, S32_CompactionByRecordsThatAnUncleanElectionLostIsUndone) {
  configure(compacted_settings(400));
  put("k", "old");
  put("other", "v");
  ASSERT_TRUE(catch_up());
  follower_leaves();
  put("k", "lost");
  compact_leader();
  leader_fails();
  expect_convergence();
  EXPECT_EQ(table_of(a)["k"], "old");
}

TEST_F(PartitionAway, S31_OfACompactedLogOnlyWhatTheLeaderLacksIsKept) {
  force_election_without("de");
  expect_convergence();
  EXPECT_EQ(kept_by(a), (std::vector<int64_t>{3, 4}));
}

TEST_F(PartitionAway, S31_NothingIsKeptIfTheLeaderHasEveryRecord) {
  force_election_without("");
  expect_convergence();
  EXPECT_EQ(kept_by(a), std::vector<int64_t>{});
}

TEST_F(PartitionAway, S31_TheCopyWaitsForSpaceButNotForTheFloor) {
  force_election_without("de");
  a.disk_room = 0;
  const storage::Space space = a.disk.space("/data").value();
  a.disk.set_capacity(space.total_bytes - space.free_bytes + 100);
  follower_returns();
  EXPECT_FALSE(catch_up());
  EXPECT_EQ(kept_by(a), std::vector<int64_t>{});
  EXPECT_EQ(view_of(a).log_end, Offset{5});
  a.disk.set_capacity(space.total_bytes);
  for (int round = 0; round < 5; ++round) exchange();
  EXPECT_EQ(kept_by(a), (std::vector<int64_t>{3, 4}));
  a.disk_room = INT64_MAX;
  expect_convergence();
}

TEST_F(PartitionAway, S31_ATailThatIsLargerThanTheFreeSpaceIsKeptInPieces) {
  force_election_without(std::string(100, 'd'), /*compacted=*/false);
  const storage::Space space = a.disk.space("/data").value();
  a.disk.set_capacity(space.total_bytes - space.free_bytes + view_of(a).size_bytes / 3);
  expect_convergence();
  std::vector<int64_t> kept = kept_by(a);
  std::ranges::sort(kept);
  std::vector<int64_t> lost(100);
  std::iota(lost.begin(), lost.end(), 3);
  EXPECT_EQ(kept, lost);
}

TEST_F(PartitionAway, S31_ACopyTakesSmallerPiecesWhenTheFreeSpaceShrinks) {
  value_bytes_ = KeptTail::kBytesPerStep / 40;
  force_election_without(std::string(100, 'd'), /*compacted=*/false);
  follower_returns();
  for (int round = 0; round < 5 && kept_by(a).empty(); ++round) exchange();
  ASSERT_FALSE(kept_by(a).empty());
  ASSERT_EQ(view_of(a).log_end, Offset{103});
  const storage::Space space = a.disk.space("/data").value();
  a.disk.set_capacity(space.total_bytes - space.free_bytes + view_of(a).size_bytes / 2);
  ASSERT_TRUE(catch_up());
  const std::vector<int64_t> kept = kept_by(a);
  EXPECT_EQ(std::set(kept.begin(), kept.end()).size(), 100U);
}

TEST_F(PartitionAway, S31_ATailIsKeptAlthoughTheLeaderHasTrimmedPastIt) {
  force_election_without("de", /*compacted=*/false);
  trim(Offset{5});
  put_all("w");
  trim(Offset{6});
  expect_convergence();
  EXPECT_EQ(kept_by(a), (std::vector<int64_t>{3, 4}));
}

TEST_F(PartitionAway, S32_AReplicaThatIsAddedAgainEndsATransactionAfterCompactionWasTurnedOff) {
  remove_follower_and_compact_its_marker();
  configure({});
  add_follower();
  expect_convergence();
}

TEST_F(PartitionAway, S32_AReplicaThatIsAddedAgainStartsEmpty) {
  remove_follower_and_compact_its_marker();
  add_follower();
  expect_convergence();
}

TEST_F(PartitionAway, S32_ATombstoneWaitsForAReplicaThatIsAway) {
  configure(compacted_settings(400));
  put("key", "deleted");
  ASSERT_TRUE(catch_up());
  follower_leaves();
  put("key", std::nullopt);
  compact_leader();
  expect_convergence();

  for (int i = 0; i < 3; ++i) exchange();
  compact(b);
  exchange();
  compact_leader();
  EXPECT_FALSE(consume(a, Offset{0}).records.contains(1)) << "the tombstone stays for ever";
}

TEST_F(PartitionAway, S32_CompactionKeepsTheLastCommittedSequenceOfAProducer) {
  configure(compacted_settings(400));
  a.produce({.producer = 5, .sequence = 0}, 1);
  for (int i = 0; i < 2; ++i) put("k", std::string(300, 'v'));
  ASSERT_TRUE(catch_up());
  a.produce({.producer = 5, .sequence = 1}, 1);
  compact(a);
  elect(kOther);
  ASSERT_TRUE(catch_up());
  const Buffer first = a.partition->read_log(Offset{0}, 1, Offset{3}).value();
  EXPECT_EQ(kafka::BatchView::parse(first.view())->producer_id(), ProducerId{5});
}

TEST_F(PartitionAway, S32_ANewLeaderAdoptsTheLogStartOfItsIsr) {
  put_all("abcd");
  ASSERT_TRUE(catch_up());
  trim(Offset{2});
  elect(kOther);
  ASSERT_TRUE(catch_up());
  EXPECT_EQ(view_of(a).log_start, Offset{2}) << "an ISR member keeps its log";
  EXPECT_EQ(view_of(b).log_start, Offset{2});
}

TEST_F(PartitionAway, ATruncationLowersALogStartThatWasCheckpointedButNotReached) {
  put_all("ab");
  ASSERT_TRUE(catch_up());
  follower_leaves();
  put_all("cdef");
  a.partition->delete_records(Offset{5}, Instant::max() - std::chrono::hours(1), a.loop,
                              [](const DeleteRecordsResult&) {});
  checkpoint_of(a).written.local_start = a.partition->start_due().value();
  leader_fails();
  put_all("uvwxyz");
  expect_convergence();
  EXPECT_LE(checkpoint_of(a).written.local_start, Offset{2});
}

TEST_F(PartitionAway, AFollowerBelowTheFreeSpaceFloorCopiesNoRecordsButFollowsATrim) {
  b.disk_room = 1;
  put_all("ab");
  ASSERT_TRUE(catch_up());
  image.in_sync = {kSelf};
  publish();
  put_all("cd");
  EXPECT_EQ(copy(a, b), AfterFetch::kWait);
  EXPECT_EQ(view_of(b).log_end, Offset{2});
  trim(Offset{1});
  exchange();
  EXPECT_EQ(view_of(b).log_start, Offset{1});
  b.disk_room = 1000;
  EXPECT_TRUE(catch_up());
}

TEST_F(PartitionAway, AFollowerBelowTheFreeSpaceFloorCopiesMarkers) {
  write(a, {7, 0, 0});
  ASSERT_TRUE(catch_up());
  b.disk_room = 0;
  mark(a, marker_of(7, 0, /*commit=*/true));
  EXPECT_TRUE(catch_up());
}

TEST_F(PartitionAway, ATrimToTheEndFreesTheActiveSegmentOfEachReplica) {
  put_all("abcd");
  ASSERT_TRUE(catch_up());
  trim(kNoOffset);
  ASSERT_TRUE(catch_up());
  run();
  b.partition->tick();
  EXPECT_EQ(view_of(a).size_bytes, 0U);
  EXPECT_EQ(view_of(b).size_bytes, 0U);
}

TEST_F(PartitionAway, CompactedSegmentsAreMerged) {
  configure(compacted_settings(400));
  follower_leaves();
  compact_leader();
  EXPECT_LE(segments_of(a), 5U);
}

}  // namespace
}  // namespace barnabas::partition
