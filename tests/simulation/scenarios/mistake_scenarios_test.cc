// Mistakes that must destroy nothing: controllers put back to a snapshot (S63), a wrong clock
// (S64, S92).

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/simulation/scenarios/tier_scenario.h"

namespace barnabas::simulation {
namespace {

using std::chrono::seconds;

class MistakeScenario : public TierScenario {
 protected:
  struct ControllerCopy {
    storage::MemoryDisk::Image disk;
    storage::MemoryStore store;
  };
  // Both leave the controller down.
  ControllerCopy copy_controller() {
    cluster().kill("c1");
    return {cluster().disk("c1").image(), cluster().store("c1")};
  }
  void put_back(const ControllerCopy& copy) {
    cluster().kill("c1");
    cluster().disk("c1").restore(copy.disk);
    cluster().store("c1") = copy.store;
  }

  bool reports(const std::string& broker, Condition condition) {
    return cluster().running(broker) && cluster().conditions(broker).list().contains(condition);
  }

  // Runs an old controller for a while, and then the newest one again.
  void roll_back_and_forth(const std::vector<std::string>& restarted) {
    set_up(tiered(31));
    ASSERT_TRUE(offloads(topic_, 100)) << run_->report();
    const ControllerCopy old = copy_controller();
    cluster().start("c1");
    ASSERT_TRUE(reaches([&] { return image() != nullptr; }, seconds(10)));
    ASSERT_TRUE(offloads(topic_, 10)) << run_->report();
    const ControllerCopy newest = copy_controller();
    const metadata::TierState tier =
        *view_at_any_broker().tier;  // the controller is down, so nothing more is committed
    pass(seconds(2));

    // Without the checks, which would report that committed metadata has changed.
    put_back(old);
    cluster().start("c1");
    for (const std::string& broker : restarted) {
      cluster().kill(broker);
      cluster().start(broker);
    }
    cluster().simulation().run_for(seconds(20));
    for (const std::string& broker : cluster().broker_names()) {
      ASSERT_TRUE(reports(broker, Condition::kMetadataRolledBack)) << broker;
    }
    EXPECT_TRUE(store().objects().contains(tier.manifest));

    put_back(newest);
    cluster().start("c1");
    finish();
    for (const std::string& broker : cluster().broker_names()) {
      EXPECT_FALSE(reports(broker, Condition::kMetadataRolledBack)) << broker;
    }
  }

  partition::PartitionView view_at_any_broker() {
    broker::Broker& broker = *cluster().broker("b1");
    const Uuid topic = broker.session().image().topic_by_name(topic_)->id;
    return broker.partitions().find({topic, PartitionIndex{0}})->view();
  }

  void start_with_retention(int brokers = 3) {
    SwarmOptions options;
    options.cluster.brokers = brokers;
    options.seed = 32;
    options.cluster.broker.retention_check = std::chrono::milliseconds(100);
    options.workload.churn = false;
    options.workload.trims = {
        .partitions = 1, .every = std::chrono::hours(1), .retention = std::chrono::hours(24)};
    set_up(options);
    pass(seconds(3));
  }
  void step(const std::string& name, int days) {
    cluster().simulation().node(name)->step_wall(std::chrono::hours(24) * days);
  }
  Offset start_at(const std::string& broker) {
    return view_at(broker, Trimmer::kTopic).local_start;
  }
};

TEST_F(MistakeScenario, S63_RunningBrokersRefuseAnOldControllerAndReturnToTheNewest) {
  roll_back_and_forth({});
}

TEST_F(MistakeScenario, S63_RestartedBrokersRefuseAnOldControllerAndReturnToTheNewest) {
  roll_back_and_forth({"b1", "b2", "b3"});
}

TEST_F(MistakeScenario, S63_TheRollbacksOfSeedsAreRefusedAndDeleteNothing) {
  for (const Rollback rollback : {Rollback::kToStart, Rollback::kToLastTenure}) {
    SwarmOptions options = tiered(33);
    options.cluster.controllers = 3;
    options.rollback = rollback;
    ASSERT_NO_FATAL_FAILURE(set_up(options));
    pass(seconds(3));
    const uint64_t sent_before = run_->workload().sent();
    ASSERT_NO_FATAL_FAILURE(finish());
    EXPECT_EQ(run_->happened().rollbacks, 1U);
    EXPECT_GT(run_->workload().sent(), sent_before) << "no writes during the rollback";
  }
}

TEST_F(MistakeScenario, S64_ALeaderAYearAheadDeletesNothingAndLeadsAgainOnceCorrected) {
  start_with_retention();
  const std::string wrong = leader_of(Trimmer::kTopic);
  step(wrong, 365);
  pass(seconds(5));
  EXPECT_TRUE(reports(wrong, Condition::kClockWrong));
  EXPECT_NE(leader_of(Trimmer::kTopic), wrong);
  step(wrong, -365);
  pass(seconds(5));
  EXPECT_FALSE(reports(wrong, Condition::kClockWrong));
  EXPECT_EQ(leader_of(Trimmer::kTopic), wrong);
  EXPECT_EQ(start_at(wrong), Offset{0});
  finish();
}

TEST_F(MistakeScenario, S92_TwoWrongClocksOfFiveStayWrongWhenTwoOtherBrokersStop) {
  start_with_retention(5);
  const std::string leader = leader_of(Trimmer::kTopic);
  std::vector<std::string> others = cluster().broker_names();
  std::erase(others, leader);
  step(leader, 365);
  step(others[0], 365);
  pass(seconds(5));
  cluster().stop(others[1]);
  cluster().stop(others[2]);
  pass(seconds(10));
  EXPECT_TRUE(reports(leader, Condition::kClockWrong));
  EXPECT_FALSE(reports(others[3], Condition::kClockWrong));
  EXPECT_EQ(start_at(leader), Offset{0});
}

TEST_F(MistakeScenario, S64_ALeaderThatFallsBehindGivesWayWhileAThirdBrokerIsDown) {
  start_with_retention();
  const std::string wrong = leader_of(Trimmer::kTopic);
  cluster().stop(wrong == "b3" ? "b2" : "b3");
  pass(seconds(5));
  // Under an hour, or the leader would refuse writes until the controller has found it wrong.
  cluster().simulation().node(wrong)->step_wall(-std::chrono::minutes(30));
  pass(seconds(5));
  EXPECT_TRUE(reports(wrong, Condition::kClockWrong));
  EXPECT_NE(leader_of(Trimmer::kTopic), wrong);
}

TEST_F(MistakeScenario, S64_WithoutAQuorumAClockThatStepsExpiresNothing) {
  start_with_retention();
  const std::string wrong = leader_of(Trimmer::kTopic);
  for (const std::string& name : cluster().controller_names()) cluster().kill(name);
  step(wrong, 365);
  pass(seconds(15));
  for (const std::string& broker : cluster().broker_names()) {
    EXPECT_EQ(reports(broker, Condition::kClockUnconfirmed), broker == wrong);
  }
  cluster().start_all();
  pass(seconds(5));
  EXPECT_EQ(start_at(wrong), Offset{0});
}

TEST_F(MistakeScenario, S64_AnActiveControllerWithAWrongClockHandsOver) {
  start_with_retention();
  const std::string wrong = cluster().active_controller_name();
  step(wrong, -1);
  pass(seconds(10));
  EXPECT_NE(cluster().active_controller_name(), wrong);
  for (const auto& [id, broker] : image()->brokers()) EXPECT_FALSE(broker.wrong_clock);
}

TEST_F(MistakeScenario, S64_NoControllerReportsItsClockOnceTheBrokersClocksAreCorrected) {
  start_with_retention();
  const std::string first = cluster().active_controller_name();
  for (const std::string& name : cluster().broker_names()) {
    cluster().simulation().node(name)->step_wall(std::chrono::minutes(30));
  }
  ASSERT_TRUE(reaches([&] { return cluster().active_controller_name() != first; }, seconds(10)));
  for (const std::string& name : cluster().broker_names()) {
    cluster().simulation().node(name)->step_wall(-std::chrono::minutes(30));
  }
  pass(seconds(5));
  for (const std::string& name : cluster().controller_names()) {
    EXPECT_FALSE(cluster().controller(name)->conditions().list().contains(Condition::kClockWrong))
        << name;
  }
}

TEST_F(MistakeScenario, S64_RetentionGoesOnWhenAllClocksStepTogether) {
  start_with_retention();
  const std::string leader = leader_of(Trimmer::kTopic);
  const LeaderEpoch epoch = partition(Trimmer::kTopic)->leader_epoch;
  for (const std::string& name : cluster().names()) step(name, 2);
  cluster().simulation().run_for(seconds(5));  // the checks know only the true time
  EXPECT_GT(start_at(leader), Offset{0});
  EXPECT_EQ(partition(Trimmer::kTopic)->leader_epoch, epoch);
}

}  // namespace
}  // namespace barnabas::simulation
