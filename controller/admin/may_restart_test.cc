#include "controller/admin/may_restart.h"

#include <gtest/gtest.h>

#include "controller/decide/testing/cluster.h"

namespace barnabas::controller {
namespace {

proto::MayRestartAnswer broker_verdict(const Cluster& cluster, int32_t broker, int32_t silent = 0) {
  proto::MayRestartAnswer answer;
  check_broker_restart(
      cluster.image(), BrokerId{broker}, [&](BrokerId id) { return id.value() != silent; }, answer);
  return answer;
}

TEST(MayRestart, ABrokerWaitsForTheMinimumIsrOfResponsivePeers) {
  Cluster cluster;
  for (const int32_t broker : {1, 2, 3}) cluster.start(broker);
  cluster.create("t", {{1, 2, 3}}, {{"min.insync.replicas", "2"}});
  EXPECT_EQ(broker_verdict(cluster, 1).ByteSizeLong(), 0u);
  EXPECT_EQ(broker_verdict(cluster, 1, /*silent=*/3).blocking_partitions(), 1);
  cluster.register_broker(3, {});  // it stays in the ISR, but does not serve yet
  EXPECT_EQ(broker_verdict(cluster, 1).reasons_size(), 1);
  EXPECT_EQ(broker_verdict(cluster, 3).reasons_size(), 0);
}

TEST(MayRestart, PartitionsWithoutASpareReplicaWarnOnceTheirPeersAreInSync) {
  Cluster cluster;
  for (const int32_t broker : {1, 2}) cluster.start(broker);
  cluster.create("single", {{1}});
  cluster.create("tight", {{1, 2}}, {{"min.insync.replicas", "2"}});
  EXPECT_EQ(broker_verdict(cluster, 1).reasons_size(), 0);
  EXPECT_TRUE(broker_verdict(cluster, 1).warnings(0).starts_with("2 partition(s)"));
  cluster.fence(2);
  ASSERT_EQ(broker_verdict(cluster, 1).partitions_size(), 1);
  EXPECT_EQ(broker_verdict(cluster, 1).partitions(0).topic(), "tight");
}

TEST(MayRestart, ADemotedBrokerMayRestartAndTheOthersWaitForIt) {
  Cluster cluster;
  cluster.finalize();
  for (const int32_t broker : {1, 2, 3}) cluster.start(broker);
  cluster.create("t", {{1, 2, 3}}, {{"min.insync.replicas", "2"}});
  cluster.demote(1);
  EXPECT_EQ(broker_verdict(cluster, 1).ByteSizeLong(), 0u);
  ASSERT_EQ(broker_verdict(cluster, 2).reasons_size(), 2);
  EXPECT_EQ(broker_verdict(cluster, 2).reasons(1),
            "broker 1 is demoted: repair the fault that barnabas status shows, "
            "and wait until it is back in the ISR");
}

TEST(MayRestart, ALeaderThatIsCutOffMayRestartIfItsFollowersCanTakeOver) {
  Cluster cluster;
  cluster.finalize();
  for (const int32_t broker : {1, 2, 3}) cluster.start(broker);
  cluster.create("t", {{1, 2, 3}}, {{"min.insync.replicas", "2"}});
  cluster.propose("t", 0, brokers({1}));
  EXPECT_EQ(broker_verdict(cluster, 1).blocking_partitions(), 1);
  cluster.set_sickness(1, metadata::Sickness{.cause = metadata::SicknessCause::kCutOff});
  EXPECT_EQ(broker_verdict(cluster, 1).blocking_partitions(), 0);
  EXPECT_EQ(broker_verdict(cluster, 1, /*silent=*/3).blocking_partitions(), 1);
}

TEST(MayRestart, AControllerWaitsForAMajorityThatIsCaughtUp) {
  raft::Status quorum;
  quorum.leader = ControllerId{1};
  quorum.commit = LogIndex{5000};
  for (const int32_t id : {1, 2, 3}) {
    quorum.members.push_back({.id = ControllerId{id}, .directory = {}, .match = quorum.commit});
  }
  const auto verdict = [&](int32_t id) {
    proto::MayRestartAnswer answer;
    check_controller_restart(quorum, ControllerId{id}, answer);
    return !answer.reasons().empty() ? "no" : answer.warnings().empty() ? "yes" : "warning";
  };
  EXPECT_STREQ(verdict(1), "yes");
  quorum.members[2].match = LogIndex{10};
  EXPECT_STREQ(verdict(2), "no");
  EXPECT_STREQ(verdict(3), "yes");
  quorum.members[2].match = quorum.commit;
  quorum.members[2].since_contact = std::chrono::seconds(2);
  EXPECT_STREQ(verdict(1), "no");
  quorum.members[2].kind = raft::MemberKind::kObserver;
  EXPECT_STREQ(verdict(1), "warning");
  EXPECT_STREQ(verdict(3), "yes");
  quorum.change_pending = true;
  EXPECT_STREQ(verdict(1), "no");
}

}  // namespace
}  // namespace barnabas::controller
