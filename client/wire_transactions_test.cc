#include "client/kafka_admin/wire_transactions.h"

#include <gtest/gtest.h>

#include "client/kafka_admin/wire_cluster.h"
#include "client/testing/scripted_broker.h"
#include "kafka/messages/find_coordinator.h"
#include "kafka/messages/init_producer_id.h"
#include "kafka/messages/list_transactions.h"
#include "kafka/messages/metadata.h"

namespace barnabas::client {
namespace {

class WireTransactionsTest : public testing::Test {
 protected:
  WireTransactionsTest() {
    broker.on<kafka::MetadataRequest>(
        12, [this](const kafka::MetadataRequest&, int16_t version, kafka::MessageWriter& out) {
          kafka::MetadataResponse response;
          auto& node = response.brokers.emplace_back();
          node.node_id = 1;
          node.host = "127.0.0.1";
          node.port = broker.port();
          auto& topic = response.topics.emplace_back();
          topic.name = "__transaction_state";
          topic.partitions.emplace_back().leader_id = state_leader;
          ASSERT_TRUE(response.write(out, version).ok());
        });
    broker.on<kafka::FindCoordinatorRequest>(4, [this](const kafka::FindCoordinatorRequest& request,
                                                       int16_t version, kafka::MessageWriter& out) {
      key_type = request.key_type;
      kafka::FindCoordinatorResponse response;
      auto& found = response.coordinators.emplace_back();
      found.key = request.coordinator_keys.at(0);
      found.node_id = 1;
      found.host = "127.0.0.1";
      found.port = broker.port();
      ASSERT_TRUE(response.write(out, version).ok());
    });
  }

  std::atomic<int32_t> state_leader = 1;
  std::atomic<int> key_type = -1;
  ScriptedBroker broker;
  WireCluster cluster{{.bootstrap = broker.endpoint()}, {std::chrono::milliseconds(60'000)}};
};

TEST_F(WireTransactionsTest, AListIsRefusedIfACoordinatorIsMissingOrMoves) {
  std::atomic<int32_t> next_leader = 1;
  broker.on<kafka::ListTransactionsRequest>(
      2, [&](const kafka::ListTransactionsRequest&, int16_t version, kafka::MessageWriter& out) {
        state_leader = next_leader.load();
        kafka::ListTransactionsResponse response;
        response.transaction_states.emplace_back().transactional_id = "loader";
        ASSERT_TRUE(response.write(out, version).ok());
      });
  const auto listed = cluster.transactions().list({});
  ASSERT_TRUE(listed.has_value()) << listed.error().came_back;
  EXPECT_EQ(listed.value().at(0).id, "loader");
  for (const int32_t leader : {2, -1, -1}) {
    next_leader = leader;
    const auto partial = cluster.transactions().list({});
    ASSERT_FALSE(partial.has_value());
    EXPECT_EQ(partial.error().error_code, ErrorCode::kCoordinatorNotAvailable);
  }
}

TEST_F(WireTransactionsTest, FencingWaitsUntilTheAbortIsComplete) {
  broker.on<kafka::InitProducerIdRequest>(
      5, [calls = 0](const kafka::InitProducerIdRequest& request, int16_t version,
                     kafka::MessageWriter& out) mutable {
        EXPECT_EQ(request.transaction_timeout_ms, 7000);
        kafka::InitProducerIdResponse response;
        response.error_code = ++calls < 3 ? 51 : 0;
        ASSERT_TRUE(response.write(out, version).ok());
      });
  EXPECT_TRUE(cluster.transactions().fence("loader", 7000).has_value());
  EXPECT_EQ(broker.asked(kafka::InitProducerIdRequest::kApiKey), 3);
  EXPECT_EQ(key_type, 1);

  // A group of the same name has a coordinator of its own.
  EXPECT_FALSE(cluster.describe_groups({"loader"}).has_value());
  EXPECT_EQ(key_type, 0);
}

}  // namespace
}  // namespace barnabas::client
