#include "client/clients/findings.h"

#include <absl/strings/str_cat.h>
#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

namespace barnabas::client {
namespace {

using testing::HasSubstr;

class ClientFindings : public testing::Test {
 protected:
  // Each text changes the fields of a steady client on one broker. Returns the kinds of finding.
  std::string kinds(const std::string& first, const std::string& second = "") {
    std::map<int32_t, proto::ListClientsAnswer> answers;
    for (const auto& [broker, text] : {std::pair(1, first), std::pair(2, second)}) {
      proto::ClientView& view = *answers[broker].add_clients();
      EXPECT_TRUE(google::protobuf::TextFormat::MergeFromString(
          "client_id: 'app' user: 'alice' host: '10.0.0.7' open_connections: 1 age_ms: 600000 "
          "window_ms: 40000 " +
              text,
          &view));
      if (text.empty()) answers.erase(broker);
    }
    list.clients = merge_clients(answers);
    found = find_client_problems(list.clients.at(0), list);
    std::string names;
    for (const ClientFinding& finding : found) names += finding.kind;
    return names;
  }
  static std::string metric(const char* name, double value) {
    return absl::StrCat(" metrics { name: 'org.apache.kafka.", name, "' value: ", value, " }");
  }
  static std::string produces(int time_ms) {
    return absl::StrCat("recent { produce_requests: 100 produce_time_us: ", time_ms * 100'000, "}");
  }

  ClientList list;
  std::vector<ClientFinding> found;
};

TEST_F(ClientFindings, TinyBatchesAreManySmallAndCurrent) {
  const std::string tiny = "recent { batches: 20000 records: 22000 batch_bytes: 2000000 } ";
  ASSERT_EQ(kinds(tiny), "tiny_batches");
  EXPECT_EQ(found[0].text,
            "client app of user alice at 10.0.0.7 sends 500 batches a second, of 1.1 records and "
            "100 bytes on average");
  for (const char* change :
       {"recent { batches: 4000 records: 4000 batch_bytes: 400000 }", "recent { records: 200000 }",
        "recent { batch_bytes: 200000000 }", "window_ms: 2000", "idle_ms: 20000",
        "open_connections: 50", "client_id: 'barnabas-cli'", "is_overflow: true"}) {
    EXPECT_EQ(kinds(tiny + change), "") << change;
  }
}

TEST_F(ClientFindings, AStormNamesTheGroupOfTheCoordinator) {
  const std::string storm = "groups: 'pay day' recent { group_joins: 12 } ";
  ASSERT_EQ(kinds("groups: 'calm'", storm), "rebalance_storm");
  EXPECT_EQ(found[0].subject, "group pay day");
  EXPECT_THAT(found[0].fix, HasSubstr("barnabas group describe 'pay day'"));
  EXPECT_EQ(kinds(storm + "errors { api: 'JoinGroup' code: 79 recent_count: 6 }"),
            "rebalance_storm");
  EXPECT_EQ(kinds(storm + "errors { api: 'JoinGroup' code: 14 count: 100 recent_count: 1 }"),
            "rebalance_storm");
  EXPECT_EQ(kinds(storm + "age_ms: 40000 recent { group_joins: 30 }"), "rebalance_storm");
  for (const char* change :
       {"recent { group_joins: 4 }", "open_connections: 6", "age_ms: 40000", "idle_ms: 20000",
        "errors { api: 'JoinGroup' code: 14 recent_count: 9 }",
        "errors { api: 'ConsumerGroupHeartbeat' code: 16 recent_count: 9 }"}) {
    EXPECT_EQ(kinds(storm + change), "") << change;
  }
}

TEST_F(ClientFindings, ThrottlingCountsOverAllBrokers) {
  const std::string some = "recent { throttle_ms: 3000 } ";
  EXPECT_EQ(kinds(some), "");
  EXPECT_EQ(kinds(some, some), "throttled");
  EXPECT_EQ(kinds("recent { throttle_ms: 30000 } open_connections: 0"), "");
  EXPECT_EQ(kinds("recent { throttle_ms: 500 } window_ms: 1000"), "");
}

TEST_F(ClientFindings, ASlowApplicationIsBusyAndPollsRarely) {
  const auto consumer = [](double idle, double interval_ms, const char* more = "") {
    return absl::StrCat("topics { name: 't' fetched_bytes: 9 } telemetry { ", more,
                        metric("consumer.poll.idle.ratio.avg", idle),
                        metric("consumer.time.between.poll.avg", interval_ms), "}");
  };
  ASSERT_EQ(kinds(consumer(0.01, 8000)), "slow_application");
  EXPECT_THAT(found[0].text, HasSubstr("polls every 8.0 s"));
  EXPECT_EQ(kinds(consumer(0.01, 20)), "");   // fast, on a busy topic
  EXPECT_EQ(kinds(consumer(0.5, 8000)), "");  // waits in poll()
  EXPECT_EQ(kinds(consumer(0.01, 8000, "terminated: true")), "");
  EXPECT_EQ(kinds(consumer(0.01, 8000, "age_ms: 200000")), "");
}

TEST_F(ClientFindings, ASlowLibrdkafkaApplicationStopsFetching) {
  const std::string busy = "telemetry {" + metric("consumer.poll.idle.ratio.avg", 0.001) + "} ";
  const std::string reads = "topics { name: 't' fetched_bytes: 9 } ";
  EXPECT_EQ(kinds(busy + reads + "recent { fetch_requests: 2 }"), "slow_application");
  EXPECT_EQ(kinds(busy + reads + "recent { fetch_requests: 80 }"), "");
  EXPECT_EQ(kinds(busy), "");  // it has no partition
}

TEST_F(ClientFindings, ABusyConsumerIsSlowIfItsGroupIsFarBehind) {
  const auto consumer = [](double idle) {
    return "groups: 'g' topics { name: 't' fetched_bytes: 9 } recent { fetch_requests: 80 } "
           "telemetry {" +
           metric("consumer.poll.idle.ratio.avg", idle) + "}";
  };
  list.group_lag_ms = {{"g", 6000}, {"other", 600'000}};
  EXPECT_EQ(kinds(consumer(0.001)), "");
  EXPECT_THAT(groups_of_busy_consumers(list), testing::ElementsAre("g"));
  list.group_lag_ms["g"] = 106'000;
  ASSERT_EQ(kinds(consumer(0.001)), "slow_application");
  EXPECT_THAT(found[0].text, HasSubstr("its group g is 106 s behind"));
  EXPECT_EQ(kinds(consumer(0.5)), "");
  EXPECT_THAT(groups_of_busy_consumers(list), testing::IsEmpty());
}

TEST_F(ClientFindings, TheBrokersTimeTellsASlowNetworkFromASlowBroker) {
  const std::string slow = "telemetry {" + metric("producer.request.latency.avg", 400) + "} ";
  EXPECT_EQ(kinds(slow + produces(3), produces(5)), "slow_network");
  ASSERT_EQ(kinds(slow + produces(3), produces(380)), "slow_broker");
  EXPECT_EQ(found[0].subject, "broker 2");
  EXPECT_EQ(kinds(slow + produces(150)), "");  // neither has most of it
  EXPECT_EQ(kinds(slow + produces(3) + " recent { throttle_ms: 300 }"), "");
  EXPECT_EQ(kinds(slow + "recent { produce_requests: 2 }"), "");
  EXPECT_EQ(kinds(produces(380)), "");
  EXPECT_EQ(kinds("telemetry {" + metric("producer.request.latency.avg", 30) + "}" + produces(1)),
            "");
  EXPECT_EQ(kinds("telemetry {" + metric("producer.node.request.latency.avg", 0) +
                  metric("producer.node.request.latency.avg", 400) + "}" + produces(1)),
            "slow_network");
  list.gaps.push_back({3, ClientListGap::Reason::kFailed, ""});
  EXPECT_EQ(kinds(slow + produces(3)), "");
}

}  // namespace
}  // namespace barnabas::client
