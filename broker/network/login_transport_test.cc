// A broker's login at a real SASL listener, on the simulator.

#include "broker/network/login_transport.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/api/brokers_only.h"
#include "broker/testing/kafka_port.h"
#include "common/sasl/authenticator.h"
#include "kafka/messages/metadata.h"

namespace barnabas::network {
namespace {

using std::chrono::seconds;
using testing_support::RawClient;

class LoginTransportTest : public testing::Test {
 protected:
  LoginTransportTest() { port_.services.authenticator = &authenticator_; }

  static sasl::ServerSettings settings() {
    sasl::ServerSettings out;
    sasl::ListenerSettings& listener = out.listeners["PLAINTEXT"];
    listener.mechanisms = {sasl::Mechanism::kPlain};
    listener.plain_users = {{"broker", "right"}};
    listener.max_session[sasl::Mechanism::kPlain] = seconds(30);
    return out;
  }

  std::unique_ptr<RawClient> dial(const char* password,
                                  sasl::Mechanism mechanism = sasl::Mechanism::kPlain) {
    transports_.push_back(std::make_unique<LoginTransport>(
        port_.client_transport, sasl::ClientSettings{mechanism, "broker", password}, conditions_));
    return std::make_unique<RawClient>(*transports_.back(), port_.client, port_.endpoint);
  }
  bool opens(RawClient& client) {
    EXPECT_TRUE(port_.until([&] { return client.open || client.is_closed; }));
    return client.open;
  }
  std::string condition() { return conditions_->list()[Condition::kReplicationImpossible]; }

  testing_support::KafkaPort port_;
  sasl::Authenticator authenticator_{settings(),
                                     {port_.broker, port_.broker, nullptr, no_audit_log()}};
  std::shared_ptr<Conditions> conditions_ = std::make_shared<Conditions>();
  std::vector<std::unique_ptr<LoginTransport>> transports_;
};

TEST_F(LoginTransportTest, RequestsAreAnsweredInOrderAcrossManySessions) {
  const auto client = dial("right");
  ASSERT_TRUE(opens(*client));
  const auto random = seeded_random(35);
  int32_t sent = 0;
  int32_t answered = 0;
  for (int round = 0; round < 200; ++round) {
    port_.simulation.run_for(seconds(random->below(40)));
    for (uint64_t more = 1 + random->below(3); more > 0; --more) {
      client->send(testing_support::request_frame(kafka::MetadataRequest(), 9, ++sent));
    }
    ASSERT_TRUE(port_.until([&] { return std::ssize(client->frames) == sent - answered; }));
    for (const Buffer& frame : std::exchange(client->frames, {})) {
      ASSERT_EQ(ByteReader(frame.view()).read_int32(), ++answered);
    }
  }
  EXPECT_FALSE(client->is_closed);
}

TEST_F(LoginTransportTest, ARefusalIsAConditionUntilALoginWorksOrNobodyTries) {
  EXPECT_FALSE(opens(*dial("hunter2")));
  EXPECT_THAT(condition(), testing::HasSubstr("does not know the user broker"));
  EXPECT_THAT(condition(), testing::Not(testing::HasSubstr("hunter2")));
  port_.simulation.run_for(LoginTransport::kRefusalShownFor / 2);
  RawClient again(*transports_.back(), port_.client, port_.endpoint);
  EXPECT_FALSE(opens(again));
  port_.simulation.run_for(LoginTransport::kRefusalShownFor - seconds(1));
  EXPECT_NE(condition(), "");
  port_.simulation.run_for(seconds(2));
  EXPECT_EQ(condition(), "");

  EXPECT_FALSE(opens(*dial("right", sasl::Mechanism::kScramSha256)));
  EXPECT_THAT(condition(), testing::HasSubstr("does not offer SCRAM-SHA-256"));
}

TEST_F(LoginTransportTest, ASilentBrokerEndsTheLinkAndIsNoRefusal) {
  port_.simulation.pause("broker");
  const auto client = dial("right");
  port_.simulation.run_for(LoginTransport::kLoginTimeout + seconds(1));
  EXPECT_TRUE(client->is_closed && !client->open);
  EXPECT_EQ(condition(), "");
  client->send("dropped");
}

TEST(BrokerLogins, AreTheBrokersOwnUserOnTheirListenerAndSuperUsers) {
  const auto is_broker = [](bool enabled, const char* user, const char* listener,
                            SecurityProtocol protocol = SecurityProtocol::kSaslSsl) {
    api::Options options;
    options.access.super_users = {"User:admin"};
    options.broker_logins = {enabled, "INSIDE", "User:broker"};
    api::ConnectionFacts connection;
    connection.listener = listener;
    connection.protocol = protocol;
    connection.principal.name = user;
    return api::is_broker_login(options, connection);
  };
  EXPECT_TRUE(is_broker(true, "User:broker", "INSIDE"));
  EXPECT_TRUE(is_broker(true, "User:admin", "OUTSIDE"));
  EXPECT_FALSE(is_broker(true, "User:broker", "OUTSIDE"));
  EXPECT_FALSE(is_broker(true, "User:alice", "INSIDE"));
  EXPECT_FALSE(is_broker(false, "User:admin", "INSIDE"));
  EXPECT_FALSE(is_broker(true, "User:admin", "OUTSIDE", SecurityProtocol::kSsl));
}

}  // namespace
}  // namespace barnabas::network
