// F25: two processes with one broker's identity, because somebody has copied its machine.

#include <absl/strings/str_cat.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "tests/simulation/scenarios/scenario.h"

namespace barnabas::simulation {
namespace {

using std::chrono::seconds;

class TwinScenario : public ScenarioTest {
 protected:
  void set_up_and_copy(uint64_t seed) {
    SwarmOptions options;
    options.seed = seed;
    options.workload.partitions = 3;
    options.workload.churn = false;
    set_up(options);
    pass(seconds(2));
    original_ = leader_of(0);
    ASSERT_NE(original_, "");
    copy_ = cluster().copy_machine(original_);
  }
  BrokerEpoch epoch() { return image()->broker(BrokerId(std::stoi(original_.substr(1))))->epoch; }
  bool has_exited(const std::string& name) {
    return std::any_of(cluster().exits().begin(), cluster().exits().end(),
                       [&](const Cluster::Exit& exit) { return exit.name == name; });
  }

  std::string original_;
  std::string copy_;
};

TEST_F(TwinScenario, F25_S12_ACopyOfABrokerThatLivesEndsAndTheOriginalServesOn) {
  set_up_and_copy(25);
  const BrokerEpoch before = epoch();
  for (int i = 0; i < 3; ++i) {
    cluster().start(copy_);
    ASSERT_TRUE(reaches([&] { return !cluster().running(copy_); }, seconds(20))) << run_->report();
    EXPECT_TRUE(has_exited(copy_));
  }
  EXPECT_FALSE(has_exited(original_));
  EXPECT_EQ(epoch(), before);
  EXPECT_EQ(leader_of(0), original_);
  EXPECT_TRUE(more_is_acknowledged(seconds(5)));
  finish();
}

// The original cannot be asked, and nobody counts on its disk any more: the copy is the broker now.
TEST_F(TwinScenario, F25_S12_OnlyOneOfTwoIsLeftWhenBothAreReached) {
  set_up_and_copy(26);
  cluster().network().reachability().isolate(original_);
  ASSERT_TRUE(reaches([&] { return leader_of(0) != original_ && leader_of(0) != ""; }, seconds(20)))
      << run_->report();
  pass(seconds(5));
  cluster().start(copy_);
  ASSERT_TRUE(reaches(
      [&] {
        const broker::Broker* const copy = cluster().broker(copy_);
        return copy != nullptr && copy->is_serving();
      },
      seconds(30)))
      << run_->report();
  cluster().network().reachability().rejoin(original_);
  ASSERT_TRUE(reaches([&] { return cluster().running(original_) != cluster().running(copy_); },
                      seconds(30)))
      << run_->report();
  pass(seconds(10));
  EXPECT_NE(cluster().running(original_), cluster().running(copy_));
  cluster().kill(copy_);
  if (!cluster().running(original_)) cluster().start(original_);
  finish();
}

}  // namespace
}  // namespace barnabas::simulation
