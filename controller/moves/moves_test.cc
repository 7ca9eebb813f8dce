#include <absl/algorithm/container.h>
#include <gtest/gtest.h>

#include "controller/decide/alter_partition.h"
#include "controller/decide/features.h"
#include "controller/decide/registration.h"
#include "controller/decide/rules/partition_sweep.h"
#include "controller/decide/testing/cluster.h"
#include "controller/moves/cluster_layout.h"
#include "controller/moves/decommission.h"
#include "controller/moves/internal_growth.h"
#include "controller/moves/move_invariants.h"
#include "controller/moves/move_queue.h"
#include "controller/moves/progress.h"
#include "controller/moves/reassign.h"
#include "metadata/feature_levels.h"

namespace barnabas::controller {
namespace {

using metadata::PartitionImage;

// Brokers 1 to 6, with unlimited disks.
class MovingCluster : public Cluster {
 public:
  explicit MovingCluster(uint64_t seed = 1) : Cluster(seed) {
    proto::Decision decision;
    proto::FeatureLevel& level = *decision.add_records()->mutable_feature_level();
    level.set_name(metadata::kMetadataVersion);
    level.set_level(metadata::kNewestMetadataVersion);
    commit(decision);
    for (int32_t broker = 1; broker <= 6; ++broker) {
      start(broker);
      report(broker, {});
    }
  }

  void report(int32_t broker, proto::Heartbeat heartbeat) {
    heartbeat.mutable_sizes()->set_complete(true);
    usage.report(BrokerId{broker}, heartbeat);
  }
  void report_size(int32_t broker, const metadata::TopicPartition& at, int64_t bytes) {
    proto::Heartbeat heartbeat;
    proto::TopicSizes& sizes = *heartbeat.mutable_sizes()->add_topics();
    sizes.set_topic_id(at.topic.bytes());
    sizes.add_partitions(at.index.value());
    sizes.add_bytes(bytes);
    report(broker, heartbeat);
  }

  // An empty target cancels. Returns the partition's error.
  ErrorCode move(const std::vector<int32_t>& target, int32_t index = 0,
                 proto::AlterReassignmentsRequest request = {}) {
    proto::Reassignment& entry = *request.add_partitions();
    entry.set_topic("t");
    entry.set_partition(index);
    entry.set_cancel(target.empty());
    entry.mutable_replicas()->Add(target.begin(), target.end());
    const auto decided = decide_alter_reassignments(image(), request, limits);
    commit(decided.decision);
    if (decided.answer.refused().empty()) return decided.failure.code;
    return code_of(decided.answer.refused(0).error());
  }

  // The leader proposes `broker` for the ISR.
  void catch_up(int32_t broker, int32_t index = 0) {
    const PartitionImage& now = partition("t", index);
    proto::AlterPartitions command;
    command.set_epoch(epoch(now.leader.value()).value());
    proto::AlterPartition& asked = *command.add_partitions();
    asked.set_topic_id(id("t").topic.bytes());
    asked.set_index(index);
    asked.set_leader_epoch(now.leader_epoch.value());
    asked.set_partition_epoch(now.partition_epoch.value());
    asked.set_recovered(true);
    for (const BrokerId replica : now.replicas) {
      if (!now.is_in_sync(replica) && replica.value() != broker) continue;
      proto::InSyncMember& member = *asked.add_in_sync();
      member.set_broker(replica.value());
      member.set_epoch(epoch(replica.value()).value());
      member.set_confirmed(replica.value() == broker);
    }
    commit(decide_alter_partitions(image(), now.leader, command, limits).decision);
  }

  void start_queued(int64_t max_per_broker) {
    absl::btree_set<metadata::TopicPartition> all;
    for (int32_t i = 0; i < std::ssize(image().topic_by_name("t")->partitions); ++i) {
      all.insert(id("t", i));
    }
    const proto::Decision decision =
        decide_move_starts(image(), usage, all, max_per_broker, limits);
    EXPECT_STREQ(move_violation(image(), decision, all, max_per_broker), nullptr);
    commit(decision);
  }

  void finish_moves() {
    start_queued(1000);
    for (int32_t i = 0; i < std::ssize(image().topic_by_name("t")->partitions); ++i) {
      for (const BrokerId replica : std::vector(partition("t", i).replicas)) {
        catch_up(replica.value(), i);
      }
    }
  }

  Failure decommission(const std::vector<int32_t>& ids, bool cancel = false) {
    proto::DecommissionBrokersRequest request;
    request.mutable_brokers()->Add(ids.begin(), ids.end());
    request.set_cancel(cancel);
    const auto decided = decide_decommission(image(), usage, request, limits);
    commit(decided.decision);
    return decided.failure;
  }
  void evacuate() {
    const proto::Decision decision = decide_evacuation(image(), usage, 1000);
    EXPECT_STREQ(move_violation(image(), decision, {}, /*max_per_broker=*/0), nullptr);
    commit(decision);
  }
  proto::ListReassignmentsAnswer list() const { return list_reassignments(image(), usage, {}); }

  StorageUsage usage;
};

proto::AlterReassignmentsRequest queued_request() {
  proto::AlterReassignmentsRequest request;
  request.set_queue(true);
  return request;
}

class MovesTest : public ::testing::Test {
 protected:
  ~MovesTest() override { EXPECT_EQ(cluster_.broken(), ""); }
  const PartitionImage& state(int32_t index = 0) { return cluster_.partition("t", index); }

  MovingCluster cluster_;
};

TEST_F(MovesTest, S27_OldReplicasStayUntilAllNewOnesAreInSync) {
  cluster_.create("t", {{1, 2, 3}});
  ASSERT_EQ(cluster_.move({5, 4, 3}), ErrorCode::kNone);
  cluster_.catch_up(4);
  EXPECT_EQ(state().replicas, brokers({1, 2, 3, 5, 4}));
  EXPECT_EQ(state().removing, brokers({1, 2}));
  EXPECT_EQ(state().leader_epoch, LeaderEpoch{0});
  cluster_.catch_up(5);
  EXPECT_EQ(state().replicas, brokers({5, 4, 3}));
  EXPECT_EQ(state().in_sync, brokers({5, 4, 3}));
  EXPECT_EQ(state().leader, BrokerId{5});
  EXPECT_EQ(state().directories[0], cluster_.image().broker(BrokerId{5})->directories[0]);
  EXPECT_FALSE(state().has_move() || state().is_moving());
}

TEST_F(MovesTest, ACancellationRestoresTheAssignmentInANewLeaderEpoch) {
  cluster_.create("t", {{2, 1, 3}});
  cluster_.move({4, 5, 1});
  cluster_.catch_up(4);
  EXPECT_EQ(cluster_.move({}), ErrorCode::kNone);
  EXPECT_EQ(state().replicas, brokers({2, 1, 3}));
  EXPECT_EQ(state().leader_epoch, LeaderEpoch{1});
  EXPECT_EQ(cluster_.move({}), ErrorCode::kNoReassignmentInProgress);
}

TEST_F(MovesTest, ACancellationKeepsANewReplicaThatHasTheOnlyCopy) {
  cluster_.create("t", {{1}});
  cluster_.move({4, 5});
  cluster_.catch_up(4);
  cluster_.fence(1);
  cluster_.move({});
  EXPECT_EQ(state().replicas, brokers({1, 4}));
  EXPECT_NE(cluster_.list().moves(0).blocked().find("broker 1 is not running"), std::string::npos);
  cluster_.unfence(1);
  cluster_.catch_up(1);
  EXPECT_EQ(state().replicas, brokers({1}));
  EXPECT_EQ(state().leader, BrokerId{1});
}

TEST_F(MovesTest, S27_ACancellationKeepsANewReplicaUntilItLosesItsLog) {
  cluster_.create("t", {{1, 2}}, {{"min.insync.replicas", "2"}});
  cluster_.move({3, 4});
  cluster_.catch_up(3);
  cluster_.fence(2);
  cluster_.move({});
  ASSERT_EQ(state().in_sync, brokers({1, 3}));
  cluster_.fence(3);
  EXPECT_EQ(state().replicas, brokers({1, 2, 3}));
  EXPECT_EQ(state().eligible, brokers({3}));
  cluster_.unfence(3);
  cluster_.catch_up(3);
  ASSERT_EQ(state().in_sync, brokers({1, 3}));
  cluster_.start(3, {.wiped = true});
  EXPECT_EQ(state().replicas, brokers({1, 2}));
  EXPECT_EQ(state().in_sync, brokers({1}));
}

TEST_F(MovesTest, ALowerReplicationFactorWaitsForTheReplicasThatStay) {
  cluster_.create("t", {{1, 2, 3}});
  cluster_.fence(2);
  cluster_.move({1, 2});
  EXPECT_EQ(state().replicas, brokers({1, 2, 3}));
  cluster_.unfence(2);
  cluster_.catch_up(2);
  EXPECT_EQ(state().replicas, brokers({1, 2}));
}

TEST_F(MovesTest, AMoveOfASingleReplicaSurvivesACrashOfItsSource) {
  cluster_.create("t", {{1}}, {{"acks.durability", "replicated"}, {"min.insync.replicas", "2"}});
  cluster_.move({2});
  cluster_.start(1);
  ASSERT_EQ(state().leader, BrokerId{1});
  cluster_.catch_up(2);
  EXPECT_EQ(state().replicas, brokers({2}));
}

TEST_F(MovesTest, InvalidRequestsChangeNothing) {
  cluster_.create("t", {{1, 2}});
  const LogIndex before = cluster_.image().index();
  EXPECT_EQ(cluster_.move({1, 9}), ErrorCode::kInvalidReplicaAssignment);
  EXPECT_EQ(cluster_.move({3, 3}), ErrorCode::kInvalidReplicaAssignment);
  EXPECT_EQ(cluster_.move({3, 4}, 1), ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(cluster_.move({3, 4}, -1), ErrorCode::kUnknownTopicOrPartition);
  proto::AlterReassignmentsRequest request;
  request.set_keep_replication_factor(true);
  EXPECT_EQ(cluster_.move({3}, 0, request), ErrorCode::kInvalidReplicationFactor);
  request.set_throttle(-1);
  EXPECT_EQ(cluster_.move({3, 4}, 0, request), ErrorCode::kInvalidRequest);
  EXPECT_EQ(cluster_.image().index(), before);
}

TEST_F(MovesTest, QueuedMovesStartAsSlotsAndDiskSpaceAllow) {
  cluster_.create("t", {{1}, {1}, {1}});
  cluster_.report_size(1, cluster_.id("t", 2), 900);
  proto::Heartbeat disk;
  disk.set_disk_total_bytes(2000);
  disk.set_disk_free_bytes(950);
  cluster_.report(2, disk);
  for (int32_t i = 0; i < 3; ++i) cluster_.move({2}, i, queued_request());
  EXPECT_EQ(cluster_.list().queued(), 3);
  cluster_.start_queued(1);
  EXPECT_EQ(cluster_.list().running(), 1);
  cluster_.finish_moves();
  const proto::ListReassignmentsAnswer list = cluster_.list();
  ASSERT_EQ(list.moves_size(), 1);
  EXPECT_EQ(list.moves(0).blocked(), "broker 2 has too little free disk space");
  EXPECT_EQ(list.bytes_left(), 900);
}

class MoveInvariantsTest : public MovesTest {
 protected:
  MoveInvariantsTest() { cluster_.create("t", {{1, 2}, {1, 2}}); }

  // The verdict on a decision that gives the partition this target, with one copy per broker.
  std::string verdict(const std::vector<BrokerId>& target, bool queue, int32_t index = 0) {
    const metadata::Image& image = cluster_.image();
    proto::Decision decision;
    const auto eligibility = eligibility_in(image);
    PartitionSweep sweep(image, eligibility, cluster_.limits.max_changes, decision);
    sweep.add(cluster_.id("t", index), move_intent(image, target, /*throttle=*/0, queue));
    const char* const violation = move_violation(
        image, decision, {cluster_.id("t", 0), cluster_.id("t", 1)}, /*max_per_broker=*/1);
    return violation == nullptr ? "" : violation;
  }
};

TEST_F(MoveInvariantsTest, OnlyACancellationShrinksTheTarget) {
  EXPECT_EQ(verdict(brokers({3}), true), "the controller lowers a replication factor by itself");
  cluster_.move({1, 2, 3}, 0, queued_request());
  EXPECT_EQ(verdict(brokers({1, 2}), false), "");
}

TEST_F(MoveInvariantsTest, NewReplicasNeedABrokerThatStaysAndALeaderToCopyFrom) {
  ASSERT_FALSE(cluster_.decommission({3}).failed());
  EXPECT_EQ(verdict(brokers({1, 3}), true),
            "a move is planned to a broker that takes no new replicas");
  EXPECT_EQ(verdict(brokers({1, 3}), false),
            "a move adds a replica on a broker that is leaving or has left");
  cluster_.fence(4);
  EXPECT_EQ(verdict(brokers({1, 4}), false),
            "a move adds a replica on a broker that is not running");
  cluster_.fence(1);
  cluster_.fence(2);
  EXPECT_EQ(verdict(brokers({1, 5}), false),
            "a move starts to copy a partition that has no leader");
}

TEST_F(MoveInvariantsTest, RunningCopiesCountAgainstTheLimit) {
  cluster_.move({1, 3});
  EXPECT_EQ(verdict(brokers({1, 4}), false, 1), "");
  EXPECT_EQ(verdict(brokers({1, 3}), false, 1),
            "a queued move starts although its broker copies as many replicas as it may");
}

TEST_F(MoveInvariantsTest, ABrokerWithReplicasIsNotRemoved) {
  proto::Decision decision;
  decision.add_records()->mutable_unregister_broker()->set_id(2);
  EXPECT_STREQ(move_violation(cluster_.image(), decision, {}, 1),
               "a decommissioned broker is removed while it has replicas");
}

// A broker with three directories, each with room for 450 bytes above its reserve.
proto::Heartbeat three_directories(Random& random) {
  proto::Heartbeat heartbeat;
  heartbeat.set_disk_total_bytes(1500);
  heartbeat.set_disk_free_bytes(1500);
  for (int i = 0; i < 3; ++i) {
    proto::LogDirectories::Directory& directory =
        *heartbeat.mutable_directories()->add_directories();
    directory.set_id(Uuid::make(random).bytes());
    directory.set_room_bytes(500);
    directory.set_total_bytes(500);
  }
  return heartbeat;
}

TEST_F(MovesTest, AReplicaMustFitIntoOneDirectory) {
  cluster_.create("t", {{1}});
  cluster_.report_size(1, cluster_.id("t"), 700);
  for (int32_t broker = 2; broker <= 6; ++broker) {
    cluster_.report(broker, three_directories(cluster_.random()));
  }
  EXPECT_NE(cluster_.decommission({1}).message.find("enough free disk space"), std::string::npos);
  cluster_.move({2}, 0, queued_request());
  cluster_.start_queued(10);
  EXPECT_EQ(cluster_.list().moves().at(0).blocked(), "broker 2 has too little free disk space");
  EXPECT_EQ(cluster_.list().running(), 0);
  cluster_.report_size(1, cluster_.id("t"), 400);
  cluster_.start_queued(10);
  EXPECT_EQ(cluster_.list().running(), 1);
}

TEST_F(MovesTest, MovesWithoutADirectoryCountForEveryDirectory) {
  cluster_.create("t", {{1}, {1}});
  for (int32_t i = 0; i < 2; ++i) {
    cluster_.report_size(1, cluster_.id("t", i), 300);
    cluster_.move({2}, i, queued_request());
  }
  cluster_.report(2, three_directories(cluster_.random()));
  cluster_.start_queued(10);
  EXPECT_EQ(cluster_.list().running(), 1);
}

class InternalGrowth : public ::testing::Test {
 protected:
  static constexpr char kTopic[] = "__consumer_offsets";

  InternalGrowth() {
    cluster_.commit(decide_bootstrap(cluster_.image(), {}, metadata::kNewestMetadataVersion));
    join(1, "a");
    cluster_.create(kTopic, {{1}, {1}});
    grow();
  }
  ~InternalGrowth() override { EXPECT_EQ(cluster_.broken(), ""); }

  void join(int32_t broker, const std::string& rack, const std::string& factor = "2") {
    cluster_.start(broker, {.rack = rack});
    cluster_.set_config(proto::RESOURCE_BROKER_FILE, std::to_string(broker),
                        "offsets.topic.replication.factor", factor);
  }
  void grow() { cluster_.commit(decide_internal_growth(cluster_.image(), cluster_.limits)); }
  void cancel_moves() {
    proto::AlterReassignmentsRequest request;
    for (int32_t i = 0; i < 2; ++i) {
      proto::Reassignment& entry = *request.add_partitions();
      entry.set_topic(kTopic);
      entry.set_partition(i);
      entry.set_cancel(true);
    }
    cluster_.commit(
        decide_alter_reassignments(cluster_.image(), request, cluster_.limits).decision);
  }
  std::vector<BrokerId> target(int32_t index) const {
    return cluster_.partition(kTopic, index).final_replicas();
  }

  Cluster cluster_;
};

TEST_F(InternalGrowth, NewReplicasAreSpreadOverOtherRacksUpToTheConfiguredFactor) {
  EXPECT_FALSE(is_growth_due(cluster_.image()));
  join(2, "a");
  join(3, "b");
  join(4, "b", "1");
  grow();
  EXPECT_EQ(target(0), brokers({1, 3}));
  EXPECT_EQ(target(1), brokers({1, 4}));
  EXPECT_FALSE(is_growth_due(cluster_.image()));
}

TEST_F(InternalGrowth, ABrokerGetsReplicasOnceItRuns) {
  join(2, "a");
  cluster_.fence(2);
  grow();
  EXPECT_EQ(target(0), brokers({1}));
  cluster_.start(2);
  grow();
  EXPECT_EQ(target(0), brokers({1, 2}));
}

TEST_F(InternalGrowth, AnOperatorsChoiceLastsUntilTheGoalRises) {
  join(2, "a");
  grow();
  cancel_moves();
  cluster_.start(2);
  grow();
  EXPECT_EQ(target(0), brokers({1}));
  join(3, "a", "3");
  grow();
  EXPECT_EQ(target(0).size(), 3U);
}

TEST_F(MovesTest, ABalancePlanIsCarriedOutAndThenNothingIsLeftToPlan) {
  cluster_.create("t", {{1, 2, 3}, {2, 3, 1}, {3, 1, 2}, {1, 3, 2}, {2, 1, 3}, {3, 2, 1}});
  proto::AlterReassignmentsRequest request = queued_request();
  const auto plan = plan_cluster_balance(cluster_.image(), cluster_.usage).answer;
  EXPECT_EQ(plan.replicas_to_copy(), 9);
  *request.mutable_partitions() = plan.moves();
  cluster_.commit(decide_alter_reassignments(cluster_.image(), request, {}).decision);
  EXPECT_EQ(plan_cluster_balance(cluster_.image(), cluster_.usage).answer.moves_size(), 0);
  cluster_.finish_moves();
  const auto again = plan_cluster_balance(cluster_.image(), cluster_.usage).answer;
  EXPECT_EQ(again.moves_size() + again.moves_in_progress(), 0);
  for (const proto::PlannedBroker& broker : again.brokers()) {
    EXPECT_EQ(broker.before().replicas(), 3);
    EXPECT_EQ(broker.before().leaders(), 1);
  }
  EXPECT_TRUE(plan_cluster_balance(cluster_.image(), {}).failure.failed());
}

TEST_F(MovesTest, ContinuousBalancingWaitsWhileABrokerIsDown) {
  cluster_.create("t", {{1}, {1}});
  cluster_.fence(6);
  EXPECT_EQ(decide_continuous_balance(cluster_.image(), cluster_.usage, 0, {}).records_size(), 0);
  cluster_.unfence(6);
  EXPECT_EQ(decide_continuous_balance(cluster_.image(), cluster_.usage, 0, {}).records_size(), 1);
}

TEST_F(MovesTest, ADeadBrokerIsDecommissionedAndItsDirectoryCannotReturn) {
  cluster_.create("t", {{1, 2, 3}, {2, 3, 4}});
  cluster_.fence(1);
  ASSERT_FALSE(cluster_.decommission({1}).failed());
  EXPECT_EQ(cluster_.move({1, 2, 3}, 1), ErrorCode::kInvalidReplicaAssignment);
  EXPECT_EQ(decide_retirement(cluster_.image(), BrokerId{1}).records_size(), 0);
  cluster_.evacuate();
  cluster_.finish_moves();
  cluster_.commit(decide_retirement(cluster_.image(), BrokerId{1}));
  EXPECT_EQ(cluster_.image().broker(BrokerId{1}), nullptr);
  EXPECT_EQ(state().in_sync.size(), 3u);
  EXPECT_FALSE(cluster_.decommission({1}).failed());
  EXPECT_TRUE(check_registration(cluster_.image(), cluster_.command(1, {}), "").failed());
  cluster_.start(1, {.wiped = true});
  EXPECT_TRUE(cluster_.list().decommissioned().empty());
}

TEST_F(MovesTest, AnUnsafeDecommissionIsRefusedAndNamesThePartitions) {
  cluster_.create("t", {{2, 3, 4, 5, 6, 1}, {1, 2, 3, 4, 5, 6}});
  cluster_.create("lone", {{1}});
  cluster_.fence(1);
  EXPECT_EQ(cluster_.decommission({1}).message,
            "Not every replica can be moved, so nothing was changed. lone-0: it has no leader to "
            "copy from. t-0, t-1: too few other brokers are running for replication factor 6.");
  EXPECT_FALSE(cluster_.image().broker(BrokerId{1})->decommissioning);
  EXPECT_EQ(cluster_.decommission({9}).code, ErrorCode::kBrokerIdNotRegistered);
}

TEST_F(MovesTest, CancellingADecommissionCancelsItsMoves) {
  cluster_.create("t", {{1, 2}, {2, 1}});
  cluster_.decommission({1});
  cluster_.evacuate();
  cluster_.start_queued(1);
  cluster_.decommission({1}, /*cancel=*/true);
  EXPECT_EQ(cluster_.list().ByteSizeLong(), 0u);
  EXPECT_EQ(state(1).replicas, brokers({2, 1}));
}

TEST_F(MovesTest, DecommissioningTheDeadTargetOfAMoveRedirectsIt) {
  cluster_.create("t", {{1, 2}});
  cluster_.move({4, 2});
  cluster_.fence(4);
  cluster_.decommission({4});
  cluster_.evacuate();
  EXPECT_FALSE(state().has_replica(BrokerId{4}));
  cluster_.finish_moves();
  EXPECT_EQ(state().in_sync.size(), 2u);
  EXPECT_FALSE(state().has_move());
}

TEST_F(MovesTest, S30_AMoveWaitsForATargetReplicaThatRestartedUncleanly) {
  cluster_.create("t", {{1, 2}});
  cluster_.move({2, 3});
  cluster_.start(2);
  cluster_.catch_up(3);
  EXPECT_TRUE(state().has_replica(BrokerId{1}));
  cluster_.catch_up(2);
  EXPECT_EQ(state().replicas, brokers({2, 3}));
}

TEST_F(MovesTest, ASizeOutlastsTheReplicaThatReportedIt) {
  cluster_.create("t", {{1}});
  cluster_.report_size(1, cluster_.id("t"), 500);
  cluster_.move({2});
  cluster_.catch_up(2);
  cluster_.usage.hold_size(cluster_.id("t"), Instant() + std::chrono::seconds(5));
  cluster_.report_size(2, cluster_.id("t"), 400);
  EXPECT_EQ(cluster_.usage.partition_bytes(cluster_.id("t"), state()), 500);
  cluster_.usage.release_sizes(Instant() + std::chrono::seconds(5));
  EXPECT_EQ(cluster_.usage.partition_bytes(cluster_.id("t"), state()), 400);
}

void random_move_step(MovingCluster& cluster) {
  Random& random = cluster.random();
  const auto broker = static_cast<int32_t>(1 + random.below(6));
  const uint64_t action = random.below(12);
  if (action < 2) {
    std::vector<int32_t> target;
    for (uint64_t left = random.below(4); left > 0; --left) {
      target.push_back(static_cast<int32_t>(1 + random.below(6)));
    }
    cluster.move(target, 0,
                 random.chance(30) ? queued_request() : proto::AlterReassignmentsRequest());
  } else if (action == 2) {
    cluster.fence(broker);
  } else if (action == 3) {
    cluster.start(broker, {.clean = random.chance(50)});
  } else if (action == 4) {
    cluster.start_queued(1);
  } else if (cluster.partition("t").leader != kNoBroker) {
    cluster.catch_up(broker);
  }
}

// The cluster checks every invariant after each commit.
TEST(Moves, RandomMovesAndFailuresKeepTheInvariantsAndEndOnceAllBrokersRun) {
  for (uint64_t seed = 1; seed <= 60; ++seed) {
    SCOPED_TRACE(seed);
    MovingCluster cluster(seed);
    cluster.create("t", {{1, 2, 3}}, {{"min.insync.replicas", std::to_string(1 + seed % 3)}});
    for (int step = 0; step < 120; ++step) {
      random_move_step(cluster);
      ASSERT_EQ(repair(cluster.image(), cluster.limits).records_size(), 0) << step;
    }
    for (int32_t broker = 1; broker <= 6; ++broker) cluster.unfence(broker);
    cluster.report_equal_logs("t");
    ASSERT_NE(cluster.partition("t").leader, kNoBroker);
    const std::vector<BrokerId> target = cluster.partition("t").final_replicas();
    cluster.finish_moves();
    EXPECT_EQ(cluster.partition("t").replicas, target);
    EXPECT_EQ(cluster.partition("t").in_sync, target);
    EXPECT_EQ(cluster.broken(), "");
  }
}

}  // namespace
}  // namespace barnabas::controller
