// A SASL listener on the simulator, seen from the client.

#include "broker/network/sasl_gate.h"

#include <gtest/gtest.h>

#include "broker/api/table.h"
#include "broker/testing/kafka_port.h"
#include "kafka/messages/api_versions.h"
#include "kafka/messages/delete_topics.h"
#include "kafka/messages/metadata.h"
#include "kafka/messages/sasl_authenticate.h"
#include "kafka/messages/sasl_handshake.h"

namespace barnabas::network {
namespace {

class SaslGateTest : public testing::Test {
 protected:
  using Client = testing_support::RawClient;
  static constexpr Duration kSession = std::chrono::seconds(30);

  SaslGateTest() { port_.services.authenticator = &authenticator_; }

  static sasl::ServerSettings settings() {
    sasl::ServerSettings out;
    sasl::ListenerSettings& listener = out.listeners["PLAINTEXT"];
    listener.mechanisms = {sasl::Mechanism::kPlain};
    listener.plain_users = {{"alice", "right"}, {"admin", "right"}};
    listener.max_session[sasl::Mechanism::kPlain] = kSession;
    return out;
  }
  static std::string plain(const std::string& user, const char* password) {
    return '\0' + user + '\0' + password;
  }

  auto handshake(Client& client, const char* mechanism = "PLAIN", int16_t version = 1) {
    kafka::SaslHandshakeRequest request;
    request.mechanism = mechanism;
    return port_.call<kafka::SaslHandshakeResponse>(client, request, version);
  }
  auto authenticate(Client& client, const std::string& message) {
    kafka::SaslAuthenticateRequest request;
    request.auth_bytes = message;
    return port_.call<kafka::SaslAuthenticateResponse>(client, request, 2);
  }
  auto log_in(Client& client, const std::string& user, const char* password = "right") {
    EXPECT_EQ(handshake(client).body.error_code, 0);
    return authenticate(client, plain(user, password));
  }
  bool is_served(Client& client) {
    client.send(testing_support::request_frame(kafka::MetadataRequest(), 9, 1));
    EXPECT_TRUE(port_.until([&] { return client.is_closed || !client.frames.empty(); }));
    return !std::exchange(client.frames, {}).empty();
  }

  testing_support::KafkaPort port_;
  sasl::Authenticator authenticator_{settings(),
                                     {port_.broker, port_.broker, nullptr, no_audit_log()}};
};

TEST_F(SaslGateTest, NoOtherApiIsServedBeforeALogin) {
  for (const api::Api& api : api::all_apis()) {
    if (api.key == 17 || api.key == 18 || api.key == 36) continue;
    auto client = port_.connect();
    kafka::MessageWriter out;
    kafka::RequestHeader header;
    header.request_api_key = api.key;
    header.request_api_version = api.max;
    ASSERT_TRUE(header.write(out, kafka::request_header_version(api.key, api.max)).ok());
    client->send(flatten(out.finish()));
    EXPECT_TRUE(port_.until([&] { return client->is_closed; }) && client->frames.empty())
        << api.name;
  }
  Exposition metrics;
  sasl::Authenticator::collect(&authenticator_, metrics);
  EXPECT_NE(metrics.text().find(
                absl::StrCat("failures_total{mechanism=\"none\"} ", api::all_apis().size() - 3)),
            std::string::npos);
}

TEST_F(SaslGateTest, RequestsBehindALoginRunAsItsUserOrNotAtAll) {
  kafka::DeleteTopicsRequest request;
  request.topic_names = {"board"};
  for (const char* password : {"wrong", "right"}) {
    auto client = port_.connect();
    handshake(*client);
    const std::string message = plain("alice", password);
    kafka::SaslAuthenticateRequest login;
    login.auth_bytes = message;
    client->send(testing_support::request_frame(login, 2, 1));
    client->send(testing_support::request_frame(request, 4, 2));
    port_.simulation.run_for(std::chrono::seconds(1));
  }
  ASSERT_EQ(port_.session.admin_requests.size(), 1u);
  EXPECT_EQ(port_.session.admin_requests[0].first.principal(), "User:alice");
}

TEST_F(SaslGateTest, AFailureIsDelayedAndClosesTheConnection) {
  auto client = port_.connect();
  const Instant began = port_.simulation.now();
  EXPECT_EQ(log_in(*client, "alice", "wrong").body.error_code, 58);
  EXPECT_GE(port_.simulation.now() - began, std::chrono::milliseconds(100));
  EXPECT_FALSE(is_served(*client));
  const auto refusal = handshake(*port_.connect(), "GSSAPI");
  EXPECT_EQ(refusal.body.error_code, 33);
  EXPECT_EQ(refusal.body.mechanisms, std::vector<std::string_view>{"PLAIN"});
  EXPECT_EQ(authenticate(*port_.connect(), plain("alice", "right")).body.error_code, 34);
}

TEST_F(SaslGateTest, OnlyAConnectionThatLogsInOutlivesTheDeadline) {
  auto silent = port_.connect();
  auto client = port_.connect();
  log_in(*client, "alice");
  port_.simulation.run_for(std::chrono::seconds(11));
  EXPECT_TRUE(silent->is_closed);
  EXPECT_TRUE(is_served(*client));
}

TEST_F(SaslGateTest, EachRequestOfALoginHasItsOwnDeadline) {
  auto slow = port_.connect();
  auto stalled = port_.connect();
  port_.simulation.run_for(std::chrono::seconds(8));
  for (Client* client : {&*slow, &*stalled}) {
    port_.call<kafka::ApiVersionsResponse>(*client, kafka::ApiVersionsRequest(), 0);
  }
  port_.simulation.run_for(std::chrono::seconds(8));
  for (Client* client : {&*slow, &*stalled}) EXPECT_EQ(handshake(*client).body.error_code, 0);
  port_.simulation.run_for(std::chrono::seconds(8));
  EXPECT_EQ(authenticate(*slow, plain("alice", "right")).body.error_code, 0);
  EXPECT_FALSE(stalled->is_closed);
  port_.simulation.run_for(std::chrono::seconds(3));
  EXPECT_TRUE(stalled->is_closed);
  EXPECT_TRUE(is_served(*slow));
}

TEST_F(SaslGateTest, ASessionEndsUnlessTheSameUserRenewsIt) {
  auto lazy = port_.connect();
  auto renewing = port_.connect();
  EXPECT_EQ(log_in(*lazy, "alice").body.session_lifetime_ms, 30'000);
  log_in(*renewing, "alice");
  port_.simulation.run_for(kSession);
  EXPECT_FALSE(is_served(*lazy));
  EXPECT_EQ(log_in(*renewing, "alice").body.error_code, 0);
  EXPECT_TRUE(is_served(*renewing));
  EXPECT_EQ(log_in(*renewing, "admin").body.error_code, 58);
  EXPECT_FALSE(is_served(*renewing));
}

TEST_F(SaslGateTest, HandshakeVersion0IsFollowedByRawFrames) {
  for (const bool right : {true, false}) {
    auto client = port_.connect();
    handshake(*client, "PLAIN", 0);
    client->send(plain("alice", right ? "right" : "wrong"));
    ASSERT_TRUE(port_.until([&] { return client->is_closed || !client->frames.empty(); }));
    EXPECT_EQ(std::exchange(client->frames, {}).size(), right ? 1u : 0u);
    EXPECT_EQ(is_served(*client), right);
  }
}

}  // namespace
}  // namespace barnabas::network
