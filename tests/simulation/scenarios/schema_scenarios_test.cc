// The schema registry while the leader of _schemas changes, and beside another writer.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "common/sim/probes.h"
#include "metadata/settings/schema_settings.h"
#include "tests/simulation/scenarios/scenario.h"
#include "tests/simulation/schemas/registry_client.h"

namespace barnabas::simulation {
namespace {

using ::testing::HasSubstr;

class SchemaScenario : public ScenarioTest {
 protected:
  using Response = RegistryClient::Response;
  static constexpr auto kPatience = std::chrono::seconds(20);

  void SetUp() override {
    SwarmOptions options;
    options.seed = 40;
    options.workload.producers = 0;
    options.workload.churn = false;
    options.cluster.broker.registry.listener = Endpoint();
    options.cluster.schemas_on_all_brokers = true;
    options.has_schema_work = false;
    // A broker that is cut from the leader of _schemas must stay so.
    options.cluster.broker_defaults["broker.demotion.enable"] = "false";
    set_up(std::move(options));
    client_ = std::make_unique<RegistryClient>(cluster(), "client");
    calls_ = std::make_unique<AdminCalls>(cluster(), cluster().fork("operator"), run_->findings());
    ASSERT_EQ(add("b1", "first").id(), 1);
    leader_ = leader_of(metadata::kSchemasTopic);
    const auto& replicas = partition(metadata::kSchemasTopic)->replicas;
    second_ = Cluster::broker_name(replicas.at(1).value());
    third_ = Cluster::broker_name(replicas.at(2).value());
    pass(std::chrono::seconds(2));
  }
  void TearDown() override {
    client_.reset();
    calls_.reset();
  }

  template <class Result, class Start>
  Result await(Start start) {
    const auto result = std::make_shared<std::optional<Result>>();
    start([result](const Result& value) { result->emplace(value); });
    EXPECT_TRUE(reaches([result] { return result->has_value(); }, kPatience)) << run_->report();
    return result->value_or(Result());
  }
  Response add(const std::string& broker, const std::string& name) {
    return await<Response>([&](auto done) { client_->add(broker, "t-value", name, done); });
  }
  Response get(const std::string& broker, int32_t id) {
    return await<Response>([&](auto done) { client_->get(broker, id, done); });
  }
  Response ask(const std::string& broker, const std::string& method, const std::string& target,
               const std::string& body = "") {
    return await<Response>([&](auto done) { client_->ask(broker, method, target, body, done); });
  }
  std::optional<kafka::ErrorCode> produce(const std::string& topic, int32_t id) {
    return await<std::optional<kafka::ErrorCode>>(
        [&](auto done) { client_->produce(topic, id, done); });
  }
  void administer(proto::AdminRequest request) {
    calls_->call(std::move(request), [](const proto::AdminAnswer&, bool) {});
    ASSERT_TRUE(reaches([this] { return !calls_->busy(); }, kPatience));
    pass(std::chrono::seconds(1));
  }
  void create_checked_topic() {
    proto::AdminRequest request;
    proto::NewTopic& topic = *request.mutable_create_topics()->add_topics();
    topic.set_name("t");
    topic.set_partitions(1);
    topic.set_replication_factor(1);
    proto::ConfigEntry& config = *topic.add_configs();
    config.set_key("confluent.value.schema.validation");
    config.set_value("true");
    client_->kafka().follow("t");
    administer(request);
  }
  void cut_off(const std::string& broker) {
    for (const std::string& other : cluster().names()) {
      if (other != broker) cluster().network().reachability().cut(broker, other);
    }
  }
  bool has(const std::string& broker, Condition condition) {
    return cluster().conditions(broker).list().contains(condition);
  }

  std::unique_ptr<RegistryClient> client_;
  std::unique_ptr<AdminCalls> calls_;
  std::string leader_, second_, third_;
};

TEST_F(SchemaScenario, S50_WritersOnAllBrokersGetDifferentIdsAndNoneStarves) {
  std::multiset<int32_t> ids;
  std::map<std::string, int> finished_at;
  for (int i = 0; i < 30; ++i) {
    const std::string broker = Cluster::broker_name(1 + i % 3);
    client_->add(broker, "t-value", std::to_string(i), [&, broker](const Response& response) {
      ASSERT_EQ(response.status, 200) << response.body;
      ids.insert(response.id());
      finished_at.emplace(broker, ids.size());
    });
  }
  ASSERT_TRUE(reaches([&] { return ids.size() == 30; }, kPatience));
  EXPECT_EQ(std::set(ids.begin(), ids.end()).size(), 30U);
  for (const auto& [broker, place] : finished_at) EXPECT_LE(place, 6) << broker;
}

TEST_F(SchemaScenario, S50_ADeletionWhoseResponseIsLostSucceedsOnce) {
  cluster().pause(third_);  // delays the commit beyond the leader's response
  const uint64_t before = reached_branches()["registry: a read showed an append's outcome"];
  cluster().simulation().after(std::chrono::milliseconds(1500),
                               [this] { cluster().resume(third_); });
  EXPECT_EQ(ask(second_, "DELETE", "/subjects/t-value").body, "[1]");
  EXPECT_GT(reached_branches()["registry: a read showed an append's outcome"], before);
}

TEST_F(SchemaScenario, S51_AReplacedLeaderDoesNotCallANewIdUnknown) {
  cut_off(leader_);
  ASSERT_TRUE(reaches([this] { return leader_of(metadata::kSchemasTopic) == second_; }, kPatience));
  ASSERT_EQ(add(second_, "second").id(), 2);
  EXPECT_EQ(get(leader_, 2).status, 500);
  EXPECT_EQ(get(leader_, 1).status, 200);
  cluster().network().reachability().heal();
  EXPECT_TRUE(RegistryClient::has_schema(get(leader_, 2), "second"));
}

TEST_F(SchemaScenario, S51_ANewLeaderWaitsForItsHighWatermark) {
  ASSERT_EQ(add(leader_, "second").id(), 2);
  cluster().cut_power(leader_);
  cluster().network().reachability().cut(second_, third_);
  ASSERT_TRUE(reaches([this] { return leader_of(metadata::kSchemasTopic) == second_; }, kPatience));
  EXPECT_NE(get(second_, 2).status, 404);
}

TEST_F(SchemaScenario, S51_ARecordMayUseAnIdAtOnce) {
  create_checked_topic();
  const std::string other = leader_of("t") == "b1" ? "b2" : "b1";
  for (int i = 0; i < 5; ++i) {
    EXPECT_EQ(produce("t", add(other, std::to_string(i)).id()), kafka::ErrorCode::kNone);
  }
  EXPECT_EQ(produce("t", 99), kafka::ErrorCode::kInvalidRecord);
}

TEST_F(SchemaScenario, WithoutTheLeaderKnownSchemasWorkAndTheRestIsRetriable) {
  create_checked_topic();
  const std::string broker = leader_of("t");
  for (const std::string& other : cluster().names()) {
    if (other != broker) cluster().kill(other);
  }
  pass(std::chrono::seconds(17));
  EXPECT_EQ(add(broker, "first").id(), 1);
  EXPECT_EQ(ask(broker, "GET", "/subjects/t-value/versions/latest").status, 200);
  EXPECT_EQ(add(broker, "second").status, 500);
  EXPECT_EQ(get(broker, 99).status, 500);
  EXPECT_EQ(produce("t", 1), kafka::ErrorCode::kNone);
  EXPECT_NE(produce("t", 99), kafka::ErrorCode::kInvalidRecord);
}

TEST_F(SchemaScenario, ABrokerThatCannotReadTheTopicSaysSo) {
  cluster().network().reachability().cut(second_, leader_);
  ASSERT_TRUE(reaches([this] { return has(second_, Condition::kSchemasUnavailable); }, kPatience));
  EXPECT_EQ(ask(second_, "GET", "/subjects").status, 500);
  const uint64_t before = reached_branches()["registry: answered without the leader"];
  EXPECT_EQ(add(second_, "first").id(), 1);
  EXPECT_GT(reached_branches()["registry: answered without the leader"], before);
  cluster().network().reachability().heal();
  EXPECT_TRUE(
      reaches([this] { return !has(second_, Condition::kSchemasUnavailable); }, 3 * kPatience));
}

TEST_F(SchemaScenario, TheHighestIdSurvivesItsDeletionAndAPowerCut) {
  ASSERT_EQ(ask("b2", "DELETE", "/subjects/t-value").status, 200);
  ASSERT_EQ(ask("b3", "DELETE", "/subjects/t-value?permanent=true").status, 200);
  for (const std::string& name : cluster().names()) cluster().cut_power(name);
  cluster().start_all();
  ASSERT_TRUE(reaches([this] { return cluster().broker("b1")->is_serving(); }, kPatience));
  EXPECT_EQ(add("b1", "second").id(), 2);
}

TEST_F(SchemaScenario, ClientsCannotProduceToTheTopic) {
  client_->kafka().follow(metadata::kSchemasTopic);
  pass(std::chrono::seconds(1));
  EXPECT_EQ(produce(metadata::kSchemasTopic, 1), kafka::ErrorCode::kInvalidTopicException);
}

TEST_F(SchemaScenario, ADeletedTopicBlocksNewIdsUntilItsSchemasAreImported) {
  proto::AdminRequest request;
  request.mutable_delete_topics()->add_topics()->set_name(metadata::kSchemasTopic);
  administer(request);
  ASSERT_NE(partition(metadata::kSchemasTopic), nullptr);
  proto::AdminRequest release;
  proto::ConfigResource& resource = *release.mutable_alter_configs()->add_resources();
  resource.set_type(static_cast<int32_t>(metadata::ResourceType::kTopic));
  resource.set_name(metadata::kSchemasTopic);
  resource.add_changes()->set_key(metadata::kSchemasOwnerKey);
  resource.mutable_changes(0)->set_value("other");
  administer(release);
  administer(request);
  ASSERT_TRUE(reaches([this] { return has("b2", Condition::kSchemasLost); }, kPatience));
  EXPECT_EQ(get("b2", 1).status, 404);
  EXPECT_THAT(add("b1", "second").body, HasSubstr("has lost 1 of its ids"));
  ASSERT_EQ(ask("b1", "PUT", "/mode", R"({"mode":"IMPORT"})").status, 200);
  ASSERT_EQ(
      ask("b1", "POST", "/subjects/t-value/versions",
          R"({"id":1,"schema":"{\"type\":\"record\",\"name\":\"R\",\"doc\":\"first\",\"fields\":[]}"})")
          .status,
      200);
  EXPECT_TRUE(reaches([this] { return !has("b2", Condition::kSchemasLost); }, kPatience));
}

}  // namespace
}  // namespace barnabas::simulation
