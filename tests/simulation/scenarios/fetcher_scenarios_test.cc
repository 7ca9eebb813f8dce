// Followers with several fetchers for each leader.

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "broker/api/fetch_session.h"
#include "tests/simulation/scenarios/scenario.h"

namespace barnabas::simulation {
namespace {

class FetcherScenario : public ScenarioTest {
 protected:
  // Each broker leads four partitions, and has two followers.
  void start() {
    SwarmOptions options;
    options.seed = 5;
    options.workload.topics = 1;
    options.workload.partitions = 12;
    options.workload.churn = false;
    set_up(options);
  }
  size_t sessions() { return cluster().broker("b1")->parts().services->fetch_sessions.size(); }
  void set_fetchers(int count) {
    constexpr int32_t kBrokerResource = 4;
    proto::AdminRequest request;
    auto* const resource = request.mutable_alter_configs()->add_resources();
    resource->set_type(kBrokerResource);
    auto* const change = resource->add_changes();
    change->set_key("num.replica.fetchers");
    change->set_value(std::to_string(count));
    const std::string active = cluster().active_controller_name();
    controller::Controller* const asked = &cluster().controller(active)->controller();
    auto answer = std::make_shared<std::optional<proto::AdminAnswer>>();
    cluster().simulation().node(active)->post([asked, request, answer] {
      asked->call(request, [answer](proto::AdminAnswer said) { *answer = std::move(said); });
    });
    ASSERT_TRUE(reaches([answer] { return answer->has_value(); }, kLimit)) << run_->report();
    ASSERT_EQ((*answer)->alter_configs().resources(0).error().code(), 0);
  }

  static constexpr Duration kLimit = std::chrono::seconds(10);
};

TEST_F(FetcherScenario, TheSettingChangesUnderLoadAndEachFetcherHasASession) {
  ASSERT_NO_FATAL_FAILURE(start());
  ASSERT_TRUE(more_is_acknowledged(kLimit)) << run_->report();
  const size_t wanted = sessions() + 4;  // two more for each follower
  ASSERT_NO_FATAL_FAILURE(set_fetchers(3));
  ASSERT_TRUE(reaches([this, wanted] { return sessions() >= wanted; }, kLimit)) << run_->report();
  for (const int count : {2, 4, 1}) {
    ASSERT_NO_FATAL_FAILURE(set_fetchers(count));
    ASSERT_TRUE(more_is_acknowledged(kLimit)) << run_->report();
  }
  finish();
}

}  // namespace
}  // namespace barnabas::simulation
