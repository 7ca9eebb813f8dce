// The life of a demotion, from the brokers' probes to the return of the leaderships.

#include <gtest/gtest.h>

#include <string>

#include "tests/simulation/scenarios/scenario.h"

namespace barnabas::simulation {
namespace {

class DemotionScenario : public ScenarioTest {
 protected:
  static constexpr Duration kDetection = std::chrono::seconds(5);
  static constexpr Duration kReturn = std::chrono::seconds(30);
  static constexpr int kPartitions = 3;

  void start(bool secure) {
    SwarmOptions options;
    options.seed = 79;
    options.cluster.secure = secure;
    options.workload.topics = 1;
    options.workload.partitions = kPartitions;
    options.workload.churn = false;
    healthy_latency_ = options.cluster.sync_latency;
    set_up(options);
    pass(std::chrono::seconds(4));
  }
  template <class Predicate>
  bool all_partitions(Predicate holds) {
    for (int i = 0; i < kPartitions; ++i) {
      if (partition(i) == nullptr || !holds(*partition(i))) return false;
    }
    return true;
  }
  bool is_spared(int32_t id) {
    return all_partitions([id](const metadata::PartitionImage& state) {
      return state.in_sync.size() == 2 && !state.is_in_sync(BrokerId{id});
    });
  }
  bool is_as_created() {
    return all_partitions([](const metadata::PartitionImage& state) {
      return state.in_sync == state.replicas && state.leader == state.replicas.front();
    });
  }

  Duration healthy_latency_{0};
};

TEST_F(DemotionScenario, ASlowBrokerStaysOutAcrossAFailoverExceptWhileItIsNeeded) {
  ASSERT_NO_FATAL_FAILURE(start(/*secure=*/false));
  cluster().disk("b1").set_sync_latency(std::chrono::milliseconds(400));
  ASSERT_TRUE(reaches([this] { return is_spared(1); }, kDetection)) << run_->report();
  const std::string active = cluster().active_controller_name();
  cluster().kill(active);
  cluster().start(active);
  pass(std::chrono::seconds(15));
  ASSERT_TRUE(is_spared(1));
  EXPECT_EQ(image()->broker(BrokerId{1})->demotions, 1);

  cluster().kill("b2");
  ASSERT_TRUE(reaches([this] { return is_spared(2); }, kDetection)) << run_->report();
  cluster().start("b2");
  ASSERT_TRUE(reaches([this] { return is_spared(1); }, kReturn)) << run_->report();

  cluster().disk("b1").set_sync_latency(healthy_latency_);
  ASSERT_TRUE(reaches([this] { return is_as_created(); }, kReturn)) << run_->report();
  finish();
}

TEST_F(DemotionScenario, ALinkThatNoFetcherUsesStaysBlamedUntilItIsMended) {
  ASSERT_NO_FATAL_FAILURE(start(/*secure=*/true));
  cluster().network().reachability().cut_one_way("b2", "b1");
  ASSERT_TRUE(reaches([this] { return is_spared(2); }, kDetection)) << run_->report();
  ASSERT_TRUE(more_is_acknowledged(kDetection)) << run_->report();
  pass(std::chrono::seconds(15));
  EXPECT_TRUE(image()->broker(BrokerId{2})->is_cut_off());
  EXPECT_EQ(image()->broker(BrokerId{2})->demotions, 1);
  cluster().network().reachability().heal();
  ASSERT_TRUE(reaches([this] { return is_as_created(); }, kReturn)) << run_->report();
  finish();
}

TEST_F(DemotionScenario, DisksThatAreAllSlowAndARollingRestartDemoteNoBroker) {
  ASSERT_NO_FATAL_FAILURE(start(/*secure=*/false));
  for (const Duration latency : {Duration(std::chrono::milliseconds(400)), healthy_latency_}) {
    for (const std::string& name : cluster().broker_names()) {
      cluster().disk(name).set_sync_latency(latency);
    }
    pass(std::chrono::seconds(12));
  }
  for (const std::string& name : cluster().broker_names()) {
    cluster().cut_power(name);
    pass(std::chrono::seconds(3));
    cluster().start(name);
    ASSERT_TRUE(reaches([this] { return is_as_created(); }, kReturn)) << run_->report();
  }
  for (const auto& [id, broker] : image()->brokers()) EXPECT_EQ(broker.demotions, 0) << id;
  finish();
}

}  // namespace
}  // namespace barnabas::simulation
