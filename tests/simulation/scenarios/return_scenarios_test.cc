// A broker goes on without a restart or a quorum: offline replicas return, and producer ids last.

#include <gtest/gtest.h>

#include <memory>
#include <set>
#include <string>

#include "broker/api/producer_ids.h"
#include "broker/partition/shell/locked_replica.h"
#include "common/sim/probes.h"
#include "tests/simulation/scenarios/scenario.h"

namespace barnabas::simulation {
namespace {

class ReturnScenario : public ScenarioTest {
 protected:
  static constexpr Duration kLimit = std::chrono::seconds(30);

  void start(uint64_t seed) {
    SwarmOptions options;
    options.seed = seed;
    options.workload.partitions = 1;
    options.workload.churn = false;
    set_up(options);
    ASSERT_TRUE(more_is_acknowledged(kLimit)) << run_->report();
    ASSERT_TRUE(reaches([this] { return in_sync() == 3; }, kLimit)) << run_->report();
  }
  size_t in_sync() { return partition(0) == nullptr ? 0 : partition(0)->in_sync.size(); }

  void fail_replica(const std::string& name, const absl::Status& error) {
    const auto replica = cluster().broker(name)->partitions().find(
        {image()->topic_by_name(Workload::topic_name(0))->id, PartitionIndex{0}});
    ASSERT_NE(replica, nullptr);
    cluster().simulation().node(name)->post([replica, error] {
      partition::ReplicaStep step(replica->locked());
      replica->locked().replica.log_failed(error, "reading", step.outcome);
      replica->locked().after_step(step.outcome);
    });
  }

  // False if the broker has no id to give, or gives one twice.
  bool takes_new_id(const std::string& name) {
    const auto answer = std::make_shared<absl::StatusOr<ProducerId>>();
    Executor* const loop = cluster().simulation().node(name);
    api::ProducerIds* const ids = &cluster().broker(name)->parts().services->producer_ids;
    loop->post(
        [=] { ids->next(*loop, [answer](absl::StatusOr<ProducerId> id) { *answer = id; }); });
    return reaches([answer] { return answer->ok(); }, std::chrono::seconds(1)) &&
           ids_.insert(**answer).second;
  }

  std::set<ProducerId> ids_;
};

// Each broker in turn, so that both the leader and followers fail, and a returned replica leads.
TEST_F(ReturnScenario, S108_ReplicasThatFailUnderLoadRejoinTheIsrWithoutARestart) {
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    ASSERT_NO_FATAL_FAILURE(start(seed));
    const absl::Status error =
        seed % 2 == 0 ? absl::DataLossError("damage") : absl::NotFoundError("a passing error");
    for (const std::string& name : cluster().broker_names()) {
      const int starts = cluster().starts(name);
      ASSERT_NO_FATAL_FAILURE(fail_replica(name, error));
      ASSERT_TRUE(reaches([this] { return in_sync() == 2; }, kLimit)) << run_->report();
      ASSERT_TRUE(more_is_acknowledged(kLimit)) << run_->report();
      ASSERT_TRUE(reaches([this] { return in_sync() == 3; }, kLimit)) << run_->report();
      EXPECT_EQ(cluster().starts(name), starts);
    }
    ASSERT_NO_FATAL_FAILURE(finish());
    run_.reset();
  }
  EXPECT_EQ(reached_branches().count("broker: an offline replica is opened again"), 1U);
}

TEST_F(ReturnScenario, NewProducersGetIdsWithoutAQuorumFromABrokerThatHasIssuedNone) {
  ASSERT_NO_FATAL_FAILURE(start(1));
  ASSERT_TRUE(takes_new_id("b1")) << run_->report();
  cluster().kill("b1");
  ASSERT_TRUE(reaches([this] { return in_sync() == 2; }, kLimit)) << run_->report();
  cluster().start("b1");
  ASSERT_TRUE(reaches([this] { return in_sync() == 3; }, kLimit)) << run_->report();
  ASSERT_NO_FATAL_FAILURE(pass(std::chrono::seconds(2)));
  for (const std::string& name : cluster().controller_names()) cluster().kill(name);
  for (const std::string& name : cluster().broker_names()) {
    for (int i = 0; i < 3; ++i) ASSERT_TRUE(takes_new_id(name)) << run_->report();
  }
  for (const std::string& name : cluster().controller_names()) cluster().start(name);
  finish();
}

}  // namespace
}  // namespace barnabas::simulation
