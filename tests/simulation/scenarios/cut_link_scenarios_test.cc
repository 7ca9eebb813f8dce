// Links between brokers and controllers fail, or brokers stay away, while the rest works.

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "kafka/messages/find_coordinator.h"
#include "kafka/messages/heartbeat.h"
#include "kafka/records/builder.h"
#include "tests/simulation/clients/producer.h"
#include "tests/simulation/scenarios/scenario.h"

namespace barnabas::simulation {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class CutLinks : public ScenarioTest {
 protected:
  void begin(bool secure = false) {
    SwarmOptions options;
    options.seed = 105;
    options.workload.partitions = 3;
    options.workload.churn = false;
    options.cluster.secure = secure;
    options.cluster.broker.offsets_partitions = 3;
    set_up(std::move(options));
    ASSERT_TRUE(more_is_acknowledged(seconds(10))) << run_->report();
    pass(seconds(1));
    active_ = cluster().active_controller_name();
    leader_ = leader_of(0);
  }
  Reachability& links() { return cluster().network().reachability(); }
  Term term() { return cluster().active_controller()->node().term(); }
  bool is_fenced(const std::string& broker) {
    return image() != nullptr && image()->broker(Cluster::broker_id(broker))->fenced;
  }
  void expect_a_hand_over_without_a_fence() {
    const Term before = term();
    bool was_fenced = false;
    ASSERT_TRUE(reaches(
        [&] {
          for (const std::string& name : cluster().broker_names()) was_fenced |= is_fenced(name);
          return image() != nullptr && cluster().active_controller_name() != active_;
        },
        seconds(3)))
        << run_->report();
    EXPECT_FALSE(was_fenced);
    EXPECT_TRUE(more_is_acknowledged(seconds(2))) << run_->report();
    pass(seconds(5));
    EXPECT_EQ(term(), before.next());
    EXPECT_TRUE(cluster().active_controller()->controller().reach().has_taken_over());
    links().heal();
    finish();
  }
  // The active controller lacks `leader_`, and each standby another broker.
  void cut_a_broker_from_each_controller() {
    std::vector<std::string> others = cluster().broker_names();
    std::erase(others, leader_);
    links().cut(active_, leader_);
    for (const std::string& controller : cluster().controller_names()) {
      if (controller == active_) continue;
      links().cut(controller, others.back());
      others.pop_back();
    }
  }

  std::string active_;
  std::string leader_;  // of partition 0
};

TEST_F(CutLinks, AControllerThatLosesTwoBrokersHandsOver) {
  begin();
  links().partition({active_}, {"b2", "b3"});
  expect_a_hand_over_without_a_fence();
}

TEST_F(CutLinks, AControllerThatOneBrokerCannotReachHandsOver) {
  begin(/*secure=*/true);
  links().cut_one_way("b1", active_);
  expect_a_hand_over_without_a_fence();
}

TEST_F(CutLinks, AControllerThatCannotReachOneBrokerHandsOver) {
  begin();
  links().cut_one_way(active_, "b1");
  expect_a_hand_over_without_a_fence();
}

TEST_F(CutLinks, S106_TiesDeathsRestartsAndPausesCauseNoHandOver) {
  begin();
  const Term before = term();
  cluster().kill("b1");
  pass(seconds(3));
  cluster().start("b1");
  pass(seconds(3));
  cluster().pause("b2");
  pass(seconds(3));
  cluster().resume("b2");
  pass(seconds(3));
  cut_a_broker_from_each_controller();
  pass(seconds(10));
  EXPECT_EQ(term(), before);
  EXPECT_EQ(cluster().active_controller()->controller().reach().cut_off_brokers(), 1U);
  links().heal();
  finish();
}

TEST_F(CutLinks, S105_NoDeadBrokerIsElectedAfterAFullOutage) {
  begin();
  for (const std::string& name : cluster().names()) cluster().kill(name);
  for (const std::string& name : cluster().controller_names()) cluster().start(name);
  cluster().start(leader_);
  const std::string other = leader_ == "b1" ? "b2" : "b1";
  std::string dead_leader;
  ASSERT_TRUE(reaches(
      [&] {
        if (!leader_of(0).empty() && leader_of(0) != leader_) dead_leader = leader_of(0);
        return is_fenced(other);
      },
      seconds(10)))
      << run_->report();
  EXPECT_EQ(dead_leader, "");
  for (const std::string& name : cluster().broker_names()) {
    if (!cluster().running(name)) cluster().start(name);
  }
  finish();
}

TEST_F(CutLinks, AFailoverTogetherWithTheControllersWaitsForNoTimeout) {
  begin();
  cluster().kill(active_);
  cluster().kill(leader_);
  EXPECT_TRUE(
      reaches([this] { return !leader_of(0).empty() && leader_of(0) != leader_; }, seconds(1)))
      << run_->report();
  cluster().start(active_);
  cluster().start(leader_);
  finish();
}

// With a client that asks only the old leader for metadata.
class ReplacedLeader : public CutLinks {
 protected:
  ~ReplacedLeader() override {
    producer_.reset();
    client_.reset();
    if (has_client_) cluster().simulation().kill("client");
  }

  void connect() {
    has_client_ = true;
    const Endpoint at =
        cluster().bootstrap().at(static_cast<size_t>(Cluster::broker_id(leader_).value() - 1));
    client_ =
        std::make_unique<Client>(cluster().network(), cluster().simulation().start_node("client"),
                                 cluster().fork("client"), std::vector<Endpoint>{at});
    kafka::CreateTopicsRequest creation;
    auto& topic = creation.topics.emplace_back();
    topic.name = kOwnTopic;
    topic.num_partitions = -1;
    topic.replication_factor = -1;
    std::vector<int32_t>& replicas = topic.assignments.emplace_back().broker_ids;
    for (const BrokerId id : partition(0)->replicas) replicas.push_back(id.value());
    ASSERT_EQ(ask<kafka::CreateTopicsResponse>(
                  creation, [](const auto& response) { return response.topics.at(0).error_code; }),
              0);
    ASSERT_EQ(leader_of(kOwnTopic), leader_);
    producer_ = std::make_unique<Producer>(
        *client_, Producer::Options(), run_->findings(),
        [this](const ProducedBatch&, Offset) { ++written_; },
        [](BrokerId, const std::string&, int32_t) { return false; });
    ASSERT_TRUE(writes_within(seconds(5))) << producer_->trouble();
    find_a_group();
  }
  // Asks the old leader, and returns a number from its response; -1: there was none.
  template <class Response, class Request, class Read>
  int32_t ask(const Request& request, Read read, int16_t version = kVersion<Request>) {
    const auto result = std::make_shared<std::optional<int32_t>>();
    client_->ask<Response>(
        kNoBroker, request, seconds(5),
        [=](absl::StatusOr<const Response*> response) {
          *result = response.ok() ? int32_t{read(**response)} : -1;
        },
        version);
    EXPECT_TRUE(reaches([&] { return result->has_value(); }, seconds(6)));
    return result->value_or(-1);
  }
  int32_t coordinator_of(const std::string& group) {
    kafka::FindCoordinatorRequest request;
    request.key = group;
    return ask<kafka::FindCoordinatorResponse>(
        request, [](const auto& response) { return response.node_id; }, /*version=*/3);
  }
  void find_a_group() {
    for (int i = 0; i < 100; ++i, pass(milliseconds(20))) {
      group_ = "group-" + std::to_string(i);
      if (coordinator_of(group_) == Cluster::broker_id(leader_).value()) return;
    }
    FAIL() << leader_ << " coordinates no group";
  }
  bool writes_within(Duration limit) {
    producer_->send(kOwnTopic, 0, {"value"});
    return reaches([this, before = written_] { return written_ > before; }, limit);
  }
  int32_t produce(int16_t acks) {
    kafka::BatchBuilder batch(kafka::BatchOptions{});
    batch.append(client_->loop().clock().wall().time_since_epoch().count(), std::nullopt, "lost");
    kafka::ProduceRequest request;
    request.transactional_id = std::nullopt;
    request.acks = acks;
    request.timeout_ms = 30'000;
    request.topic_data.emplace_back().name = kOwnTopic;
    request.topic_data[0].partition_data.emplace_back().records = Buffer::own(batch.finish());
    return ask<kafka::ProduceResponse>(request, [](const auto& response) {
      return response.responses.at(0).partition_responses.at(0).error_code;
    });
  }
  bool leads() {
    const Uuid topic = cluster().broker(leader_)->session().image().topic_by_name(kOwnTopic)->id;
    return cluster().broker(leader_)->partitions().find({topic, PartitionIndex{0}})->view().leading;
  }

  void expect_refusals() {
    ASSERT_NE(leader_of(kOwnTopic), leader_);
    kafka::FetchRequest fetch;
    fetch.topics.emplace_back().topic_id = image()->topic_by_name(kOwnTopic)->id;
    fetch.topics[0].partitions.emplace_back().partition_max_bytes = 1000;
    EXPECT_EQ(ask<kafka::FetchResponse>(fetch,
                                        [](const auto& answer) {
                                          return answer.responses.at(0).partitions.at(0).error_code;
                                        }),
              kNotLeader);
    EXPECT_EQ(produce(/*acks=*/1), kNotLeader);
    kafka::HeartbeatRequest heartbeat;
    heartbeat.group_id = group_;
    heartbeat.member_id = "member";
    EXPECT_EQ(ask<kafka::HeartbeatResponse>(heartbeat,
                                            [](const auto& answer) { return answer.error_code; }),
              static_cast<int32_t>(kafka::ErrorCode::kNotCoordinator));
    EXPECT_NE(coordinator_of(group_), Cluster::broker_id(leader_).value());
  }
  void expect_it_to_lead_again() {
    links().heal();
    ASSERT_TRUE(reaches([this] { return leads(); }, seconds(40))) << run_->report();
    EXPECT_TRUE(writes_within(seconds(5))) << producer_->trouble();
    finish();
  }

  static constexpr char kOwnTopic[] = "replaced";
  static constexpr auto kNotLeader = static_cast<int32_t>(kafka::ErrorCode::kNotLeaderOrFollower);
  bool has_client_ = false;
  std::unique_ptr<Client> client_;
  std::unique_ptr<Producer> producer_;
  int written_ = 0;
  std::string group_;  // coordinated by the old leader
};

TEST_F(ReplacedLeader, S107_LearnsItFromAnotherBroker) {
  begin(/*secure=*/true);
  ASSERT_NO_FATAL_FAILURE(connect());
  links().partition({leader_}, cluster().controller_names());
  ASSERT_TRUE(reaches([this] { return !leads(); }, seconds(3))) << run_->report();
  EXPECT_TRUE(writes_within(seconds(2))) << producer_->trouble();
  expect_refusals();
  expect_it_to_lead_again();
}

TEST_F(ReplacedLeader, S107_LearnsItFromAStandbyAndFailsAParkedProduce) {
  begin(/*secure=*/true);
  ASSERT_NO_FATAL_FAILURE(connect());
  cut_a_broker_from_each_controller();
  links().partition({leader_}, cluster().broker_names());
  EXPECT_EQ(produce(/*acks=*/-1), kNotLeader);
  EXPECT_TRUE(writes_within(seconds(2))) << producer_->trouble();
  expect_refusals();
  expect_it_to_lead_again();
}

TEST_F(ReplacedLeader, S107_SilenceOfTheWholeQuorumStopsNoLeader) {
  begin();
  ASSERT_NO_FATAL_FAILURE(connect());
  for (const std::string& name : cluster().controller_names()) cluster().cut_power(name);
  pass(seconds(10));
  EXPECT_TRUE(leads());
  EXPECT_TRUE(writes_within(seconds(1))) << producer_->trouble();
  for (const std::string& name : cluster().controller_names()) cluster().start(name);
  finish();
}

}  // namespace
}  // namespace barnabas::simulation
