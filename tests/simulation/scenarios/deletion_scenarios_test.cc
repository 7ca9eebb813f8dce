// Logs that lose their beginning while brokers come and go.

#include <gtest/gtest.h>

#include "common/sim/probes.h"
#include "tests/simulation/scenarios/scenario.h"

namespace barnabas::simulation {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class DeletionScenario : public ScenarioTest {
 protected:
  SwarmOptions options(uint64_t seed) {
    SwarmOptions options;
    options.seed = seed;
    options.workload.churn = false;
    options.workload.trims.partitions = 1;
    options.workload.trims.every = milliseconds(100);
    return options;
  }
  bool all_in_sync() {
    const metadata::PartitionImage* const state = partition(Trimmer::kTopic);
    return state != nullptr && state->leader != kNoBroker &&
           state->in_sync.size() == state->replicas.size();
  }
};

// A blank replica begins where its leader's log does, which may be inside of a batch.
TEST_F(DeletionScenario, ABlankReplicaFollowsALogThatHasLostItsBeginning) {
  set_up(options(1));
  for (int i = 0; i < 6; ++i) {
    pass(seconds(2));
    ASSERT_TRUE(reaches([&] { return all_in_sync(); }, seconds(30))) << run_->report();
    const std::string blank = cluster().broker_names()[static_cast<size_t>(i) % 3];
    cluster().cut_power(blank);
    cluster().wipe(blank);
    cluster().start(blank);
    pass(seconds(1));
  }
  EXPECT_GT(run_->workload().deleted().count(), 20U);
  EXPECT_EQ(reached_branches().count("partition: a log begins in the middle of a batch"), 1U);
  finish();
}

// The leader trims below min ISR, and is then replaced by the ELR member that was away.
TEST_F(DeletionScenario, S65_ACleanElectionUndoesNoAcknowledgedTrim) {
  SwarmOptions thin = options(3);
  thin.workload.min_in_sync = 2;
  thin.workload.trims.every = seconds(10);  // so that none falls into a broker's stop
  thin.workload.trims.everything_percent = 100;
  set_up(thin);
  ASSERT_TRUE(reaches([&] { return all_in_sync(); }, seconds(30))) << run_->report();
  const std::string leader = leader_of(Trimmer::kTopic);
  std::vector<std::string> followers = cluster().broker_names();
  std::erase(followers, leader);
  const auto stop = [&](const std::string& broker) {
    cluster().stop(broker);
    return reaches([&] { return !cluster().running(broker); }, seconds(30));
  };
  const auto untrimmed = [&] {
    const auto replica = cluster().broker(leader)->partitions().find(
        {image()->topic_by_name(Trimmer::kTopic)->id, PartitionIndex{0}});
    return replica->view().high_watermark.value() - replica->view().log_start.value();
  };
  ASSERT_TRUE(stop(followers[0])) << run_->report();
  pass(seconds(1));
  ASSERT_TRUE(reaches([&] { return untrimmed() > 0; }, seconds(30))) << run_->report();
  ASSERT_TRUE(stop(followers[1])) << run_->report();
  ASSERT_EQ(partition(Trimmer::kTopic)->eligible, std::vector{Cluster::broker_id(followers[1])});
  ASSERT_GT(untrimmed(), 0);
  ASSERT_TRUE(reaches([&] { return untrimmed() == 0; }, seconds(30))) << run_->report();
  pass(seconds(1));
  ASSERT_TRUE(stop(leader)) << run_->report();
  for (const std::string& follower : followers) cluster().start(follower);
  ASSERT_TRUE(reaches([&] { return leader_of(Trimmer::kTopic) == followers[1]; }, seconds(30)))
      << run_->report();
  pass(seconds(1));
  cluster().start(leader);
  finish();
  EXPECT_EQ(partition(Trimmer::kTopic)->lineage, Lineage(0));
}

// Those that read it all again in the end find that its beginning is gone.
TEST_F(DeletionScenario, F51_ReadersOfWhatExpiresMissNothingThatIsYoung) {
  SwarmOptions short_lived = options(2);
  short_lived.workload.trims.retention = seconds(4);
  short_lived.workload.trims.every = seconds(30);
  short_lived.cluster.broker.retention_check = seconds(1);
  set_up(short_lived);
  for (int i = 0; i < 4; ++i) {
    pass(seconds(5));
    for (const std::string& broker : cluster().broker_names()) {
      cluster().network().reachability().cut("programs", broker);
    }
    pass(seconds(10));
    cluster().network().reachability().heal();
  }
  finish();
  EXPECT_GT(run_->workload().deleted().skips(), 0U);
}

}  // namespace
}  // namespace barnabas::simulation
