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
