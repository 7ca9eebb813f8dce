#include "client/clients/ask_brokers.h"

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <array>

#include "client/clients/client_json.h"
#include "client/testing/scripted_broker.h"
#include "kafka/extensions/client_list.h"
#include "kafka/messages/describe_cluster.h"

namespace barnabas::client {
namespace {

class AskForClients : public testing::Test {
 protected:
  AskForClients() {
    brokers[0].on<kafka::MetadataRequest>(
        12, [this](const kafka::MetadataRequest&, int16_t version, kafka::MessageWriter& out) {
          kafka::MetadataResponse response;
          for (const ScriptedBroker& broker : brokers) {
            auto& node = response.brokers.emplace_back();
            node.node_id = static_cast<int32_t>(response.brokers.size());
            node.host = "127.0.0.1";
            node.port = broker.port();
          }
          ASSERT_TRUE(response.write(out, version).ok());
        });
  }
  // Without `bytes`, the broker ignores the tagged field.
  void responds(size_t id, const std::optional<std::string>& bytes) {
    brokers.at(id - 1).on<kafka::DescribeClusterRequest>(
        2, [this, bytes](const kafka::DescribeClusterRequest& request, int16_t version,
                         kafka::MessageWriter& out) {
          kafka::DescribeClusterResponse response;
          if (const auto query = kafka::client_list_bytes(request.unknown_tags)) {
            const std::lock_guard lock(mutex);
            EXPECT_TRUE(last_query.ParseFromString(std::string(*query)));
            if (bytes.has_value()) response.unknown_tags.add({kafka::kClientListTag, *bytes});
          } else if (request.include_fenced_brokers && has_fenced) {
            auto& node = response.brokers.emplace_back();
            node.broker_id = 9;
            node.is_fenced = true;
          }
          ASSERT_TRUE(response.write(out, version).ok());
        });
  }
  void lists(size_t id, const std::string& text) {
    proto::ListClientsAnswer answer;
    ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &answer));
    responds(id, answer.SerializeAsString());
  }
  // The reasons of the gaps, by broker.
  std::string gaps() {
    const auto list = ask_for_clients(pool, {});
    if (!list) return list.error().came_back;
    const Json state = client_list_state_json(list.value());
    std::string text = state["complete"].get<bool>() ? "complete" : "incomplete";
    for (const Json& gap : state["gaps"]) {
      text += " " + json_text(gap["broker"]) + ":" + gap["reason"].get<std::string>();
    }
    return text;
  }

  std::mutex mutex;
  proto::ListClientsRequest last_query;
  std::atomic<bool> has_fenced = false;
  std::array<ScriptedBroker, 2> brokers;
  BrokerPool pool{{.bootstrap = brokers[0].endpoint()}, {std::chrono::milliseconds(60'000)}, {}};
};

TEST_F(AskForClients, MergesTheRowsOfOneClientAndPutsTheBusiestFirst) {
  lists(1, R"(subscriptions: 1
    clients { client_id: 'app' host: 'b' window_ms: 1000 recent { bytes_in: 250 } }
    clients { client_id: 'app' host: 'a' window_ms: 10000 open_connections: 1 idle_ms: 70
      recent { bytes_in: 1000 } total { bytes_in: 5000 } groups: 'g'
      topics { name: 'calm' recent_produced_bytes: 10 }
      topics { name: 'busy' recent_produced_bytes: 500 }
      errors { api: 'Produce' code: 6 count: 2 age_ms: 900 }
      telemetry { instance_id: 'i' age_ms: 9000 metrics { name: 'm' value: 1 } } })");
  lists(2, R"(
    clients { client_id: 'app' host: 'a' window_ms: 50000 open_connections: 2 idle_ms: 30
      recent { bytes_in: 10000 } total { bytes_in: 20000 }
      topics { name: 'busy' recent_produced_bytes: 5000 }
      errors { api: 'Fetch' code: 6 count: 1 age_ms: 500000 }
      errors { api: 'Produce' code: 6 count: 3 age_ms: 100 }
      telemetry { instance_id: 'i' age_ms: 10 metrics { name: 'm' value: 2 } } })");
  const auto list = ask_for_clients(pool, {});
  ASSERT_TRUE(list.has_value()) << list.error().came_back;
  ASSERT_EQ(list.value().clients.size(), 2);
  EXPECT_EQ(list.value().subscriptions, 1);
  const Json app = client_details_json(list.value().clients[0], list.value());
  EXPECT_EQ(
      json_text(Json::array(
          {app["host"], app["open_connections"], app["idle_ms"], app["per_second"]["bytes_in"],
           app["total"]["bytes_in"], app["topics"][0]["topic"], app["topics"][0]["produce_rate"],
           app["groups"], app["telemetry"].size(), app["telemetry"][0]["metrics"][0]["value"]})),
      R"(["a",3,30,300.0,25000,"busy",150.0,["g"],1,2.0])");
  EXPECT_EQ(json_text(app["errors"][0]),
            R"({"api":"Produce","error":"NOT_LEADER_OR_FOLLOWER","code":6,"count":5,)"
            R"("age_ms":100,"recent":true})");
  EXPECT_FALSE(app["errors"][1]["recent"].get<bool>());
}

TEST_F(AskForClients, NamesEachBrokerWhoseClientsAreMissing) {
  lists(1, "");
  EXPECT_EQ(gaps(), "incomplete 2:unsupported");  // it has no DescribeCluster
  responds(2, std::nullopt);
  EXPECT_EQ(gaps(), "incomplete 2:unsupported");
  responds(2, "\xff");
  EXPECT_EQ(gaps(), "incomplete 2:failed");
  lists(2, "error_code: 31");
  EXPECT_EQ(gaps(), "incomplete 2:failed");
  lists(2, "omitted: 7");
  EXPECT_EQ(gaps(), "incomplete 2:truncated");
  lists(2, "");
  EXPECT_EQ(gaps(), "complete");
  has_fenced = true;
  EXPECT_EQ(gaps(), "complete 9:fenced");
}

TEST_F(AskForClients, FailsIfNoBrokerListsOrAccessIsDenied) {
  responds(1, std::nullopt);
  responds(2, std::nullopt);
  EXPECT_EQ(gaps(), "the broker does not list its clients");
  lists(1, "error_code: 31");
  const auto denied = ask_for_clients(pool, {});
  ASSERT_FALSE(denied.has_value());
  EXPECT_EQ(denied.error().exit, ExitCode::kUnauthorised);
  EXPECT_EQ(brokers[1].asked(kafka::DescribeClusterRequest::kApiKey), 1);
}

TEST_F(AskForClients, SendsFiltersAsABrokerKeepsThem) {
  lists(1, "");
  lists(2, "");
  ASSERT_TRUE(
      ask_for_clients(pool, {.user = std::string(5000, 'u'), .client_id = "", .topic = "\xff"})
          .has_value());
  const std::lock_guard lock(mutex);
  EXPECT_EQ(last_query.user(), std::string(255, 'u'));
  EXPECT_TRUE(last_query.has_client_id());
  EXPECT_FALSE(last_query.has_host());
}

}  // namespace
}  // namespace barnabas::client
