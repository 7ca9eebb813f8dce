// Operators at work while controllers die: commands take effect once, and who votes changes under
// load (F53).

#include <absl/functional/any_invocable.h>
#include <glog/logging.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>

#include "metadata/default_layers.h"
#include "tests/simulation/cluster/admin_calls.h"
#include "tests/simulation/runner/run.h"

namespace barnabas::simulation {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

SwarmOptions with_operators(uint64_t seed, std::vector<Operation> operations) {
  SwarmOptions options;
  options.seed = seed;
  options.workload.churn = false;
  options.workload.operators.operations = std::move(operations);
  options.workload.operators.every = milliseconds(150);
  return options;
}

class OperatorScenario : public ::testing::Test {
 protected:
  OperatorScenario() { FLAGS_minloglevel = google::GLOG_FATAL; }

  // The active controller dies again and again.
  void work_through_fail_overs(simulation::Run& run, int times) {
    ASSERT_TRUE(run.form()) << run.report();
    for (int i = 0; i < times; ++i) {
      run.until([] { return false; }, milliseconds(500 + 170 * (i % 5)), "");
      const std::string active = run.cluster().active_controller_name();
      if (active.empty()) continue;
      run.cluster().kill(active);
      run.until([] { return false; }, milliseconds(300), "");
      if (!run.cluster().running(active)) run.cluster().start(active);
      ASSERT_FALSE(run.findings().any()) << run.report();
    }
    ASSERT_TRUE(run.finish()) << run.report();
  }
};

TEST_F(OperatorScenario, S3_CommandsTakeEffectOnceAcrossFailOvers) {
  simulation::Run run(with_operators(51, {Operation::kCreateOnce}));
  work_through_fail_overs(run, 15);
  EXPECT_GT(run.workload().operators().done(Operation::kCreateOnce), 3U);
}

TEST_F(OperatorScenario, S3_RelayedCommandsTakeEffectOnceAcrossFailOvers) {
  for (const bool secure : {false, true}) {
    SwarmOptions options = with_operators(55, {Operation::kCreateOnce});
    options.cluster.relay = true;
    options.cluster.secure = secure;
    simulation::Run run(std::move(options));
    work_through_fail_overs(run, 15);
    EXPECT_GT(run.workload().operators().done(Operation::kCreateOnce), 3U);
    EXPECT_GT(run.workload().operators().relayed_answers(), 3U);
  }
}

TEST_F(OperatorScenario, AProtectedTopicIsNotDeletedAcrossFailOvers) {
  SwarmOptions options = with_operators(56, {Operation::kDeleteProtected});
  options.cluster.relay = options.cluster.secure = true;
  simulation::Run run(std::move(options));
  work_through_fail_overs(run, 8);
  EXPECT_GT(run.workload().operators().done(Operation::kDeleteProtected), 0U);
}

TEST_F(OperatorScenario, DrainsAndElectionsAndSettingsThroughFailOvers) {
  simulation::Run run(with_operators(52, {Operation::kDrain, Operation::kElectPreferred,
                                          Operation::kMinInSync, Operation::kAddPartitions}));
  work_through_fail_overs(run, 10);
  EXPECT_GT(run.workload().operators().done(Operation::kDrain), 1U);
  EXPECT_GT(run.workload().operators().done(), 8U);
}

TEST_F(OperatorScenario, F53_VotersChangeWhileLeadersDie) {
  SwarmOptions options = with_operators(53, {Operation::kChangeVoters, Operation::kTransfer});
  options.cluster.spare_controllers = 2;
  simulation::Run run(std::move(options));
  work_through_fail_overs(run, 12);
  EXPECT_GT(run.workload().operators().done(Operation::kChangeVoters), 2U);
}

// One controller after the other loses its disk and is replaced by itself with an empty one, as
// `barnabas quorum replace` does it, while others die.
TEST_F(OperatorScenario, F23_WipedControllersAreReplacedOneAfterTheOther) {
  uint64_t wiped = 0;
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    SwarmOptions options = with_operators(seed, {Operation::kChangeVoters});
    options.cluster.spare_controllers = 1;
    options.faults = {Fault::kWipeController, Fault::kWipeController, Fault::kKillController};
    options.between_faults = milliseconds(1000);
    simulation::Run run(std::move(options));
    run.execute();
    ASSERT_FALSE(run.findings().any()) << run.report();
    wiped += run.happened().faults[static_cast<size_t>(Fault::kWipeController)];
  }
  EXPECT_GT(wiped, 2U);
}

// Commands go where the network lets them: an operator who is cut off has nothing done.
TEST_F(OperatorScenario, ACommandIsCarriedOutOnceTheNetworkLetsItThrough) {
  Cluster cluster(54, {});
  for (const std::string& controller : cluster.controller_names()) cluster.start(controller);
  const auto set = [&cluster] {
    ControllerProcess* const active = cluster.active_controller();
    if (active == nullptr) return std::string();
    return metadata::cluster_defaults(
        active->controller().committed_image().all_configs())["min.insync.replicas"];
  };
  const auto until = [&cluster](absl::AnyInvocable<bool()> done, Duration limit) {
    return cluster.simulation().run_until(std::move(done), cluster.simulation().now() + limit);
  };
  ASSERT_TRUE(until([&] { return set() == "2"; }, seconds(10)));

  Findings findings;
  AdminCalls calls(cluster, cluster.fork("test"), findings);
  cluster.network().reachability().isolate(calls.node());
  proto::AdminRequest request;
  proto::ConfigResource* const resource = request.mutable_alter_configs()->add_resources();
  resource->set_type(static_cast<int>(metadata::ResourceType::kBroker));
  resource->add_changes()->set_key("min.insync.replicas");
  resource->mutable_changes(0)->set_value("1");
  std::optional<int32_t> error;
  calls.call(request, [&error](const proto::AdminAnswer& answer, bool) {
    error = answer.alter_configs().resources(0).error().code();
  });
  EXPECT_FALSE(until([&] { return error.has_value() || set() != "2"; }, seconds(5)));
  EXPECT_GT(calls.attempts(), 1U);

  cluster.network().reachability().rejoin(calls.node());
  ASSERT_TRUE(until([&] { return error.has_value(); }, seconds(10))) << calls.describe();
  EXPECT_EQ(*error, 0);
  EXPECT_EQ(set(), "1");
}

}  // namespace
}  // namespace barnabas::simulation
