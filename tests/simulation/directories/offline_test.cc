// Directories that fail, go missing, are replaced, added or removed (S47, S48). finish() compares
// every replica with its leader and with the acknowledged records.

#include <gtest/gtest.h>

#include "controller/recovery/restore.h"
#include "tests/simulation/directories/directory_scenario.h"

namespace barnabas::simulation {
namespace {

using std::chrono::seconds;

TEST_F(DirectoryScenario, S47_AMissingDiskWithTheOnlyReplicaIsOfflineAndReturnsWhole) {
  ASSERT_NO_FATAL_FAILURE(begin(with_replicas(1)));
  cluster().unmount_disk(broker_, home_);
  for (int starts = 0; starts < 2; ++starts) {
    cluster().cut_power(broker_);
    ASSERT_NO_FATAL_FAILURE(start());
    pass(seconds(3));
    ASSERT_EQ(leader_of(0), "");
    EXPECT_EQ(leader_of(1), broker_);
    EXPECT_TRUE(has_condition(Condition::kLogDirectoryOffline));
  }
  ASSERT_NO_FATAL_FAILURE(mend_and_restart(home_));
  ASSERT_REACHES(is_in_sync_in(home_));
  finish();
  EXPECT_EQ(partition(0)->lineage, Lineage(0));
}

TEST_F(DirectoryScenario, S47_TheLastIsrMembersDiskFailsAndReturnsWithoutAnUncleanElection) {
  SwarmOptions options = with_replicas(3);
  options.workload.min_in_sync = 1;
  ASSERT_NO_FATAL_FAILURE(begin(options));
  for (const std::string& name : other_brokers()) cluster().kill(name);
  ASSERT_REACHES(partition(0)->in_sync.size() == 1);
  pass(seconds(1));
  cluster().fail_disk(broker_, home_, /*reads_too=*/true);
  ASSERT_REACHES(leader_of(0).empty());
  cluster().start_all();
  pass(seconds(5));
  ASSERT_EQ(leader_of(0), "");
  ASSERT_EQ(partition(0)->eligible, std::vector{Cluster::broker_id(broker_)});
  ASSERT_NO_FATAL_FAILURE(mend_and_restart(home_));
  ASSERT_REACHES(is_in_sync_in(home_));
  finish();
  EXPECT_EQ(partition(0)->lineage, Lineage(0));
}

TEST_F(DirectoryScenario, S47_AHungDiskLeavesTheOtherDirectoryServing) {
  ASSERT_NO_FATAL_FAILURE(begin(with_replicas(1)));
  ASSERT_NO_FATAL_FAILURE(create_own_topic());
  const LeaderEpoch epoch = partition(topic_)->leader_epoch;
  cluster().hang_disk(broker_, other_);
  ASSERT_NO_FATAL_FAILURE(write("while the disk hangs"));
  EXPECT_FALSE(has_condition(Condition::kLogDirectoryOffline));
  ASSERT_REACHES(leader_of(0).empty() || leader_of(1).empty());
  ASSERT_NO_FATAL_FAILURE(write("after it has gone offline"));
  EXPECT_EQ(partition(topic_)->leader_epoch, epoch);
  ASSERT_NO_FATAL_FAILURE(mend_and_restart(other_));
  finish();
}

TEST_F(DirectoryScenario, S48_TheOnlyReplicaIsNotRebuilt) {
  ASSERT_NO_FATAL_FAILURE(begin(with_replicas(1)));
  cluster().fail_disk(broker_, home_, /*reads_too=*/false);
  pass(seconds(5));
  ASSERT_EQ(directory(), std::nullopt);
  EXPECT_TRUE(has_condition(Condition::kReplicasWithoutDirectory));
  ASSERT_NO_FATAL_FAILURE(mend_and_restart(home_));
  finish();
}

TEST_F(DirectoryScenario, S48_AReplicaIsRebuiltAndItsOutdatedCopyIsNotUsed) {
  ASSERT_NO_FATAL_FAILURE(begin(with_replicas(3)));
  cluster().fail_disk(broker_, home_, /*reads_too=*/true);
  ASSERT_REACHES(is_in_sync_in(other_));
  pass(seconds(1));
  ASSERT_NO_FATAL_FAILURE(mend_and_restart(home_));
  finish();
  EXPECT_EQ(directory(), other_);
}

// One follower is down when the disk fails, and the new leader loses its own disk before a rebuild
// could have copied anything. The failed disk then returns with every committed record.
TEST_F(DirectoryScenario, S48_TheSecondTrustedCopyIsNotRebuiltAndLeadsWhenItsDiskReturns) {
  ASSERT_NO_FATAL_FAILURE(begin(with_replicas(3)));
  const std::string heir = other_brokers()[0];
  const size_t heirs_disk = cluster().directory_of(heir, id()).value();
  cluster().kill(other_brokers()[1]);
  ASSERT_REACHES(partition(0)->in_sync.size() == 2);
  ASSERT_TRUE(more_is_acknowledged(kLimit)) << run_->report();
  cluster().network().reachability().cut(broker_, heir);
  cluster().fail_disk(broker_, home_, /*reads_too=*/true);
  ASSERT_REACHES(leader_of(0) == heir);
  pass(seconds(3));
  for (const std::string& name : {heir, broker_}) cluster().cut_power(name);
  cluster().replace_disk(heir, heirs_disk);
  cluster().mend_disk(broker_, home_);
  cluster().network().reachability().heal();
  cluster().start_all();
  finish();
  EXPECT_EQ(partition(0)->lineage, Lineage(0));
}

// The replica's disk is unmounted, and its rebuild gets no records.
class StalledRebuild : public DirectoryScenario {
 protected:
  void SetUp() override {
    SwarmOptions options = with_replicas(2);
    options.workload.min_in_sync = 1;
    options.cluster.broker.stray_keep = Duration::zero();
    ASSERT_NO_FATAL_FAILURE(begin(options));
    ASSERT_NO_FATAL_FAILURE(create_own_topic());
    ASSERT_NO_FATAL_FAILURE(write("on both brokers"));
    ASSERT_NO_FATAL_FAILURE(stop());
    cluster().unmount_disk(broker_, home_);
    cluster().network().reachability().cut(broker_, other_brokers()[0]);
    ASSERT_NO_FATAL_FAILURE(start());
    ASSERT_REACHES(directory() == other_ && replica() != nullptr);
  }
  int64_t copies(const std::string& suffix) {
    const auto names = cluster().disk(broker_, other_).list(Cluster::directory_path(other_));
    return std::ranges::count_if(names.value(), [&](const std::string& name) {
      return name.starts_with("own-0.") && name.ends_with(suffix);
    });
  }
};

TEST_F(StalledRebuild, S48_AnOldCopyStaysUntilItsReplacementIsInSync) {
  for (int starts = 0; starts < 2; ++starts) {
    ASSERT_NO_FATAL_FAILURE(mend_and_restart(home_));
    pass(seconds(3));
    ASSERT_EQ(copies("-old"), 1);
    EXPECT_TRUE(has_condition(Condition::kOldCopyKept));
  }
  cluster().network().reachability().heal();
  ASSERT_REACHES(!has_condition(Condition::kOldCopyKept));
  EXPECT_TRUE(is_in_sync_in(home_));
  EXPECT_EQ(copies("-old") + copies("-kept"), 0);
  finish();
}

TEST_F(StalledRebuild, S48_AnUncleanElectionFindsTheLongerCopyAndTheOtherIsKept) {
  cluster().kill(other_brokers()[0]);
  ASSERT_NO_FATAL_FAILURE(mend_and_restart(home_));
  ASSERT_REACHES(leader_of(topic_).empty());
  const proto::AdminAnswer answer = ask(setting_request(metadata::ResourceType::kTopic, topic_,
                                                        "unclean.leader.election.enable", "true"));
  ASSERT_EQ(answer.alter_configs().resources().at(0).error().message(), "");
  ASSERT_REACHES(replica() != nullptr && replica()->view().leading);
  EXPECT_EQ(replica()->view().log_end, Offset{1});
  ASSERT_REACHES(copies("-kept") == 1);
  cluster().network().reachability().heal();
  cluster().start_all();
  finish();
}

TEST_F(DirectoryScenario, S48_ARebuildAvoidsACordonedDirectoryAndUsesTheNewDisk) {
  ASSERT_NO_FATAL_FAILURE(begin(with_replicas(3)));
  ASSERT_NO_FATAL_FAILURE(set(metadata::kCordonedLogDirs, Cluster::directory_path(other_)));
  cluster().fail_disk(broker_, home_, /*reads_too=*/true);
  pass(seconds(5));
  EXPECT_EQ(directory(), std::nullopt);
  ASSERT_NO_FATAL_FAILURE(stop());
  cluster().replace_disk(broker_, home_);
  ASSERT_NO_FATAL_FAILURE(start());
  ASSERT_REACHES(is_in_sync_in(home_));
  finish();
}

// The other replica has crashed, and its election would otherwise wait for a second log (S30).
TEST_F(DirectoryScenario, S48_NoElectionWaitsForAReplacedDisk) {
  ASSERT_NO_FATAL_FAILURE(begin(with_replicas(2)));
  for (const std::string& name : cluster().broker_names()) cluster().cut_power(name);
  cluster().replace_disk(broker_, home_);
  cluster().start_all();
  finish();
  EXPECT_EQ(partition(0)->lineage, Lineage(0));
}

TEST_F(DirectoryScenario, S48_ABrokerGoesFromOneDirectoryToSeveralAndBack) {
  SwarmOptions options = with_replicas(1);
  options.cluster.directories = 1;
  ASSERT_NO_FATAL_FAILURE(begin(options));
  cluster().cut_power(broker_);
  cluster().set_disk_count(broker_, 3);
  ASSERT_NO_FATAL_FAILURE(start());
  for (const size_t to : {1U, 2U, 0U}) {
    ASSERT_TRUE(more_is_acknowledged(kLimit)) << run_->report();
    move_to(to);
    ASSERT_REACHES(is_in_sync_in(to));
  }
  ASSERT_NO_FATAL_FAILURE(stop());
  cluster().set_disk_count(broker_, 1);
  ASSERT_NO_FATAL_FAILURE(start());
  ASSERT_TRUE(more_is_acknowledged(kLimit)) << run_->report();
  finish();
  EXPECT_EQ(partition(0)->lineage, Lineage(0));
}

// The backup names the first directory. After a rebuild, that one still has an outdated copy.
TEST_F(DirectoryScenario, S48_AQuorumRecoveryFindsAMovedOrRebuiltReplica) {
  for (const int replicas : {1, 3}) {
    ASSERT_NO_FATAL_FAILURE(begin(with_replicas(replicas)));
    const WallTime now = cluster().simulation().node("c1")->clock().wall();
    const controller::Backup backup{cluster().broker(broker_)->cluster_id(), now,
                                    cluster().controller("c1")->node().term(), *image()};
    replicas == 1 ? move_to(other_) : cluster().fail_disk(broker_, home_, /*reads_too=*/false);
    ASSERT_REACHES(is_in_sync_in(other_));
    pass(seconds(1));
    for (const std::string& name : cluster().names()) cluster().cut_power(name);
    cluster().mend_disk(broker_, home_);
    cluster().wipe("c1");
    ASSERT_TRUE(controller::install_recovery(cluster().disk("c1"), "/controller", ControllerId(1),
                                             backup, now, *cluster().fork("recovery"))
                    .ok());
    cluster().start_all();
    pass(seconds(3));
    proto::AdminRequest request;
    request.mutable_resume_cluster();
    const proto::AdminAnswer answer = ask(request);
    ASSERT_TRUE(answer.resume_cluster().done()) << answer.DebugString();
    ASSERT_NO_FATAL_FAILURE(finish());
    EXPECT_EQ(directory(), other_);
  }
}

}  // namespace
}  // namespace barnabas::simulation
