// Partitions whose acknowledgements begin to promise the disk, where they have promised memory.

#include <glog/logging.h>
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/simulation/scenarios/scenario.h"

namespace barnabas::simulation {
namespace {

using metadata::Durability;
using std::chrono::milliseconds;
using std::chrono::seconds;

class DurabilityScenario : public ScenarioTest {
 protected:
  // Of the topic that stays.
  void set_durability(const std::string& durability) {
    constexpr int32_t kTopic = 2;
    proto::AdminRequest request;
    auto* const resource = request.mutable_alter_configs()->add_resources();
    resource->set_type(kTopic);
    resource->set_name(Workload::topic_name(0));
    auto* const change = resource->add_changes();
    change->set_key("acks.durability");
    change->set_value(durability);
    const std::string active = cluster().active_controller_name();
    ASSERT_FALSE(active.empty());
    controller::Controller* const asked = &cluster().controller(active)->controller();
    auto answer = std::make_shared<std::optional<proto::AdminAnswer>>();
    cluster().simulation().node(active)->post([asked, request, answer] {
      asked->call(request, [answer](proto::AdminAnswer said) { *answer = std::move(said); });
    });
    ASSERT_TRUE(reaches([answer] { return answer->has_value(); }, seconds(5))) << run_->report();
    ASSERT_EQ((*answer)->alter_configs().resources(0).error().code(), 0)
        << (*answer)->ShortDebugString();
  }
};

// One follower's disk has stood still while memory was enough. From the moment in which the
// partition says "on disk", a power cut does not cost a replica its place any more (S10); so it
// must not say so yet. The others sleep while that one comes back with what its disk had.
TEST_F(DurabilityScenario, S11_AMemberThatLacksWhatWasAcknowledgedInMemoryIsNotTrustedAfterACrash) {
  SwarmOptions options;
  options.seed = 11;
  options.workload.topics = 1;
  options.workload.partitions = 1;
  options.workload.min_in_sync = 3;
  options.workload.churn = false;
  options.cluster.broker_defaults["acks.durability"] = "replicated";
  options.cluster.broker.flush_lag_max = seconds(30);
  set_up(options);
  ASSERT_TRUE(more_is_acknowledged(seconds(10))) << run_->report();
  const std::string leader = leader_of(0);
  ASSERT_FALSE(leader.empty());
  ASSERT_EQ(partition(0)->durability, Durability::kReplicated);
  std::vector<std::string> others = cluster().broker_names();
  const std::string behind = others[0] == leader ? others[1] : others[0];
  std::erase(others, behind);

  cluster().disk(behind).hold_syncs(true);
  const uint64_t before = acknowledged();
  pass(milliseconds(500));
  ASSERT_GT(acknowledged(), before + 20) << "memory is not enough";
  set_durability("durable");
  pass(milliseconds(500));
  for (const std::string& name : others) cluster().pause(name);
  cluster().cut_power(behind);
  cluster().disk(behind).hold_syncs(false);
  cluster().start(behind);
  pass(seconds(8));
  EXPECT_NE(leader_of(0), behind);
  EXPECT_TRUE(partition(0)->unconfirmed.empty()) << "it must not even stay a candidate";
  for (const std::string& name : others) cluster().resume(name);
  finish();
  EXPECT_EQ(partition(0)->durability, Durability::kDurable);
}

}  // namespace
}  // namespace barnabas::simulation
