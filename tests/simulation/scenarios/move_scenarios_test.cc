// Partitions move under load while their brokers and the active controller die.

#include <optional>

#include "metadata/settings/move_settings.h"
#include "tests/simulation/cluster/admin_calls.h"
#include "tests/simulation/scenarios/scenario.h"

namespace barnabas::simulation {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class MoveScenario : public ScenarioTest {
 protected:
  void start_cluster(uint64_t seed, int brokers, int partitions) {
    SwarmOptions options;
    options.seed = seed;
    options.cluster.brokers = brokers;
    options.workload.partitions = partitions;
    options.workload.churn = false;
    options.workload.pause_between_batches = milliseconds(50);
    set_up(std::move(options));
    calls_.emplace(cluster(), cluster().fork("scenario"), run_->findings());
  }

  proto::AdminAnswer ask(proto::AdminRequest request) {
    std::optional<proto::AdminAnswer> answer;
    calls_->call(std::move(request), [&](const proto::AdminAnswer& got, bool) { answer = got; });
    CHECK(reaches([&] { return answer.has_value(); }, seconds(20))) << run_->report();
    EXPECT_EQ(answer->error().message(), "");
    return *answer;
  }

  void set(metadata::ResourceType type, const std::string& name, const char* key,
           const char* value) {
    proto::AdminRequest request;
    proto::ConfigResource& resource = *request.mutable_alter_configs()->add_resources();
    resource.set_type(static_cast<int32_t>(type));
    resource.set_name(name);
    resource.add_changes()->set_key(key);
    resource.mutable_changes(0)->set_value(value);
    EXPECT_EQ(ask(request).alter_configs().resources(0).error().message(), "");
  }

  void decommission(const std::vector<int32_t>& brokers, int64_t throttle) {
    proto::AdminRequest request;
    request.mutable_decommission_brokers()->mutable_brokers()->Add(brokers.begin(), brokers.end());
    request.mutable_decommission_brokers()->set_throttle(throttle);
    ask(request);
  }

  // Replaces the first replica of the first partitions by a broker that has none of them.
  void move_away(int partitions, int64_t throttle) {
    proto::AdminRequest request;
    request.mutable_alter_reassignments()->set_queue(true);
    request.mutable_alter_reassignments()->set_throttle(throttle);
    for (int index = 0; index < partitions; ++index) {
      proto::Reassignment& move = *request.mutable_alter_reassignments()->add_partitions();
      move.set_topic(Workload::topic_name(0));
      move.set_partition(index);
      for (const BrokerId id : partition(index)->replicas) move.add_replicas(id.value());
      int32_t other = 1;
      while (partition(index)->has_replica(BrokerId(other))) ++other;
      move.set_replicas(0, other);
    }
    EXPECT_EQ(ask(request).alter_reassignments().refused_size(), 0);
  }

  bool has_no_moves() {
    if (image() == nullptr) return false;
    const metadata::PartitionList& all =
        image()->topic_by_name(Workload::topic_name(0))->partitions;
    for (const metadata::PartitionImage& one : all) {
      if (one.has_move()) return false;
    }
    return true;
  }
  bool has_brokers(size_t count) {
    return image() != nullptr && image()->brokers().size() == count;
  }

  void restart(const std::string& name) {
    if (name.empty() || !cluster().running(name)) return;
    cluster().cut_power(name);
    pass(milliseconds(400));
    cluster().start(name);
  }

  // Returns how many leaders it killed.
  int kill_leaders_until(absl::AnyInvocable<bool()> done) {
    int kills = 0;
    for (; kills < 40 && !done() && !HasFailure(); ++kills) {
      restart(leader_of(kills % 4));
      if (kills % 3 == 1) restart(cluster().active_controller_name());
      pass(milliseconds(2500));
    }
    EXPECT_TRUE(done()) << run_->report();
    return kills;
  }

  void add_empty_brokers(const std::vector<int32_t>& brokers) {
    for (const int32_t id : brokers) {
      const std::string name = Cluster::broker_name(id);
      EXPECT_TRUE(reaches([&] { return !cluster().running(name); }, seconds(10)));
      cluster().wipe(name);
      cluster().start(name);
      EXPECT_TRUE(reaches([&] { return cluster().broker(name)->is_serving(); }, seconds(10)));
    }
  }

  uint64_t size_on(BrokerId broker) {
    const auto replica =
        cluster()
            .broker(Cluster::broker_name(broker.value()))
            ->partitions()
            .find({image()->topic_by_name(Workload::topic_name(0))->id, PartitionIndex(0)});
    return replica == nullptr ? 0 : replica->view().size_bytes;
  }

  // The producers write about 13 kB/s, so at 8 kB/s the new replica never catches up.
  void expect_copy_rate(double rate) {
    ASSERT_TRUE(reaches([&] { return partition(0)->is_moving(); }, seconds(5)));
    const BrokerId target = partition(0)->adding.front();
    pass(seconds(1));
    const uint64_t before = size_on(target);
    pass(seconds(4));
    EXPECT_NEAR(static_cast<double>(size_on(target) - before) / 4, rate, rate / 10);
  }

  std::optional<AdminCalls> calls_;
};

TEST_F(MoveScenario, ThreeBrokersGrowToSixAndRetireWhileLeadersAreKilled) {
  start_cluster(71, 6, 4);
  decommission({4, 5, 6}, 0);
  ASSERT_TRUE(reaches([&] { return has_brokers(3); }, seconds(20))) << run_->report();
  EXPECT_TRUE(cluster().exits().empty());
  pass(seconds(3));

  add_empty_brokers({4, 5, 6});
  proto::AdminRequest request;
  request.mutable_plan_balance();
  const proto::PlanBalanceAnswer plan = ask(request).plan_balance();
  EXPECT_EQ(plan.replicas_to_copy(), 6);
  *request.mutable_alter_reassignments()->mutable_partitions() = plan.moves();
  request.mutable_alter_reassignments()->set_queue(true);
  request.mutable_alter_reassignments()->set_throttle(30'000);
  ask(request);
  EXPECT_GT(kill_leaders_until([&] { return has_no_moves(); }), 0);

  pass(seconds(6));
  decommission({1, 2, 3}, 20'000);
  EXPECT_GT(kill_leaders_until([&] { return has_brokers(3); }), 1);
  EXPECT_TRUE(more_is_acknowledged(seconds(10))) << run_->report();
  add_empty_brokers({1, 2, 3});
  finish();
}

TEST_F(MoveScenario, F47_AMoveSurvivesItsSourceItsTargetAndTheController) {
  start_cluster(72, 4, 1);
  pass(seconds(5));
  const BrokerId source = partition(0)->leader;
  move_away(1, 25'000);
  ASSERT_TRUE(reaches([&] { return partition(0)->is_moving(); }, seconds(5)));
  const BrokerId target = partition(0)->adding.front();
  for (const std::string& name :
       {Cluster::broker_name(source.value()), Cluster::broker_name(target.value()),
        cluster().active_controller_name()}) {
    pass(milliseconds(300));
    ASSERT_FALSE(has_no_moves());
    restart(name);
  }
  ASSERT_TRUE(reaches([&] { return has_no_moves(); }, seconds(30))) << run_->report();
  EXPECT_EQ(partition(0)->replicas.front(), target);
  finish();
  EXPECT_EQ(size_on(source), 0u);
}

TEST_F(MoveScenario, S29_ANewControllerStartsQueuedMoves) {
  start_cluster(73, 4, 8);
  set(metadata::ResourceType::kBroker, "", "balance.max.moves.per.broker", "1");
  pass(seconds(4));
  move_away(8, 8000);
  restart(cluster().active_controller_name());
  run_->workload().finish();
  ASSERT_TRUE(reaches([&] { return has_no_moves(); }, seconds(30))) << run_->report();
  finish();
}

TEST_F(MoveScenario, AMoveKeepsToItsOwnThrottle) {
  start_cluster(74, 4, 1);
  pass(seconds(2));
  move_away(1, 8000);
  expect_copy_rate(8000);
}

TEST_F(MoveScenario, AMoveKeepsToKafkasLeaderAndFollowerThrottles) {
  start_cluster(75, 4, 1);
  pass(seconds(2));
  const std::string topic = Workload::topic_name(0);
  set(metadata::ResourceType::kTopic, topic, metadata::kLeaderThrottledReplicas, "*");
  set(metadata::ResourceType::kBroker, "", metadata::kLeaderThrottledRate, "8000");
  set(metadata::ResourceType::kBroker, "", metadata::kFollowerThrottledRate, "5000");
  move_away(1, 0);
  expect_copy_rate(8000);
  set(metadata::ResourceType::kTopic, topic, metadata::kFollowerThrottledReplicas, "*");
  expect_copy_rate(5000);
  set(metadata::ResourceType::kTopic, topic, metadata::kFollowerThrottledReplicas, "");
  set(metadata::ResourceType::kBroker, "", metadata::kLeaderThrottledRate, "10000000");
  EXPECT_TRUE(reaches([&] { return has_no_moves(); }, seconds(3))) << run_->report();
  finish();
}

TEST_F(MoveScenario, ContinuousBalancingFillsANewBrokerOnceItIsEnabled) {
  start_cluster(76, 4, 4);
  decommission({4}, 0);
  add_empty_brokers({4});
  set(metadata::ResourceType::kBroker, "", "balance.continuous.interval.ms", "1000");
  pass(seconds(3));
  EXPECT_TRUE(image()->partitions_of(BrokerId(4)).empty());
  set(metadata::ResourceType::kBroker, "", "balance.continuous.enable", "true");
  EXPECT_TRUE(
      reaches([&] { return has_no_moves() && image()->partitions_of(BrokerId(4)).size() == 3; },
              seconds(10)));
  finish();
}

}  // namespace
}  // namespace barnabas::simulation
