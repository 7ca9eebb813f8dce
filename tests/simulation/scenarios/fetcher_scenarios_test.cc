// Followers with several fetchers for each leader.

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "broker/api/fetch_session.h"
#include "tests/simulation/clients/producer.h"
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
    ASSERT_EQ(ask(request).alter_configs().resources().at(0).error().code(), 0);
  }
  proto::AdminAnswer ask(const proto::AdminRequest& request) {
    const std::string active = cluster().active_controller_name();
    controller::Controller* const asked = &cluster().controller(active)->controller();
    auto answer = std::make_shared<std::optional<proto::AdminAnswer>>();
    cluster().simulation().node(active)->post([asked, request, answer] {
      asked->call(request, [answer](proto::AdminAnswer said) { *answer = std::move(said); });
    });
    EXPECT_TRUE(reaches([answer] { return answer->has_value(); }, kLimit)) << run_->report();
    return answer->value_or(proto::AdminAnswer());
  }
  bool all_replicas_have_committed(const std::string& name, Offset end) {
    const metadata::TopicImage& topic = *image()->topic_by_name(name);
    return std::ranges::all_of(cluster().broker_names(), [&](const std::string& broker) {
      for (int32_t index = 0; index < std::ssize(topic.partitions); ++index) {
        const auto replica =
            cluster().broker(broker)->partitions().find({topic.id, PartitionIndex{index}});
        if (replica == nullptr || replica->view().high_watermark < end) return false;
      }
      return true;
    });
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

// A new number of fetchers assigns every partition again. Each round changes it a little later
// after a write, so some round discards the response that has only the new high watermark.
TEST_F(FetcherScenario, S32_AFollowerLearnsTheHighWatermarkOfADiscardedResponse) {
  constexpr int32_t kPartitions = 12;
  ASSERT_NO_FATAL_FAILURE(start());
  proto::AdminRequest request;
  proto::NewTopic& topic = *request.mutable_create_topics()->add_topics();
  topic.set_name("idle");
  topic.set_partitions(kPartitions);
  topic.set_replication_factor(3);
  ASSERT_EQ(ask(request).create_topics().topics().at(0).error().message(), "");
  Client client(cluster().network(), cluster().simulation().start_node("writer"),
                cluster().fork("writer"), cluster().bootstrap());
  Producer producer(
      client, Producer::Options(), run_->findings(), [](const ProducedBatch&, Offset) {},
      std::bind_front(&Workload::is_behind, &run_->workload()));
  for (int round = 0; round < 120; ++round) {
    for (int32_t index = 0; index < kPartitions; ++index) producer.send("idle", index, {"value"});
    pass(round * std::chrono::microseconds(100));
    ASSERT_NO_FATAL_FAILURE(set_fetchers(2 - round % 2));
    ASSERT_TRUE(
        reaches([&] { return all_replicas_have_committed("idle", Offset{round + 1}); }, kLimit))
        << "round " << round;
  }
  finish();
}

}  // namespace
}  // namespace barnabas::simulation
