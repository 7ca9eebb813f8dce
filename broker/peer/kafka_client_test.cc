// The client at a broker's real SASL listener, on the simulator.

#include "broker/peer/kafka_client.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/api/brokers_only.h"
#include "broker/testing/kafka_port.h"
#include "kafka/messages/metadata.h"
#include "security/sasl/authenticator.h"

namespace barnabas::peer {
namespace {

using std::chrono::seconds;

class KafkaClientTest : public testing::Test, protected KafkaClient::Events {
 protected:
  KafkaClientTest() { port_.services.authenticator = &authenticator_; }

  static sasl::ServerSettings settings() {
    sasl::ServerSettings out;
    sasl::ListenerSettings& listener = out.listeners["PLAINTEXT"];
    listener.mechanisms = {sasl::Mechanism::kPlain};
    listener.plain_users = {{"broker", "right"}};
    listener.max_session[sasl::Mechanism::kPlain] = seconds(30);
    return out;
  }

  void connected() override {}
  void ended(Close why) override { ended_ = why; }

  // Without a password it only negotiates.
  bool connects(const char* password, sasl::Mechanism mechanism = sasl::Mechanism::kPlain) {
    Dialer dialer(port_.client_transport);
    dialer.conditions = conditions_;
    dialer.negotiates = true;
    if (password != nullptr) {
      dialer.login = std::make_shared<sasl::Login>(sasl::Login{mechanism, "broker", password});
    }
    client_ = std::make_unique<KafkaClient>(dialer, port_.client, Channel::kKafka,
                                            static_cast<KafkaClient::Events&>(*this));
    ended_.reset();
    client_->connect(port_.endpoint);
    port_.simulation.run_until([&] { return client_->is_connected() || ended_.has_value(); },
                               port_.simulation.now() + 2 * KafkaClient::kSetUpTimeout);
    return client_->is_connected();
  }
  void call() {
    client_->call<kafka::MetadataResponse>(
        kafka::MetadataRequest(), {.version = 9},
        [this, number = ++sent_](const absl::Status& status, const kafka::MetadataResponse&) {
          EXPECT_TRUE(status.ok()) << status;
          EXPECT_EQ(number, ++answered_);
          if (keeps_calling_) call();
        });
  }
  std::string condition() { return conditions_->list()[Condition::kReplicationImpossible]; }

  testing_support::KafkaPort port_;
  sasl::Authenticator authenticator_{settings(),
                                     {port_.broker, port_.broker, nullptr, no_audit_log()}};
  std::shared_ptr<Conditions> conditions_ = std::make_shared<Conditions>();
  std::unique_ptr<KafkaClient> client_;
  std::optional<Close> ended_;
  int sent_ = 0;
  int answered_ = 0;
  bool keeps_calling_ = false;
};

TEST_F(KafkaClientTest, CallsCompleteInOrderAcrossManySessions) {
  ASSERT_TRUE(connects("right"));
  const auto random = seeded_random(35);
  for (int round = 0; round < 200; ++round) {
    port_.simulation.run_for(seconds(random->below(40)));
    for (uint64_t more = 1 + random->below(3); more > 0; --more) call();
    ASSERT_TRUE(port_.until([&] { return answered_ == sent_; }));
  }
  EXPECT_EQ(ended_, std::nullopt);
}

TEST_F(KafkaClientTest, ItLogsInAgainAlthoughCallsAlwaysOverlap) {
  port_.network.options().max_latency = std::chrono::milliseconds(200);
  ASSERT_TRUE(connects("right"));
  keeps_calling_ = true;
  for (int i = 0; i < 3; ++i) call();
  port_.simulation.run_for(seconds(100));
  EXPECT_EQ(ended_, std::nullopt);
  EXPECT_GT(answered_, 100);
}

TEST_F(KafkaClientTest, NegotiationGivesTheNewestVersionThatBothKnow) {
  using Request = kafka::MetadataRequest;
  ASSERT_TRUE(connects(nullptr));
  EXPECT_EQ(client_->common_version(Request::kApiKey, 0, 9), 9);
  EXPECT_EQ(client_->common_version(Request::kApiKey, 0, 99), Request::kMaxVersion);
  EXPECT_EQ(client_->common_version(Request::kApiKey, 98, 99), std::nullopt);
  EXPECT_EQ(client_->common_version(999, 0, 1), std::nullopt);
}

TEST_F(KafkaClientTest, ARefusalIsAConditionUntilNobodyHasTriedForAWhile) {
  EXPECT_FALSE(connects("hunter2"));
  EXPECT_THAT(condition(), testing::HasSubstr("does not know the user broker"));
  EXPECT_THAT(condition(), testing::Not(testing::HasSubstr("hunter2")));
  port_.simulation.run_for(Conditions::kShownFor / 2);
  EXPECT_FALSE(connects("hunter2"));
  port_.simulation.run_for(Conditions::kShownFor - seconds(1));
  EXPECT_NE(condition(), "");
  port_.simulation.run_for(seconds(2));
  EXPECT_EQ(condition(), "");

  EXPECT_FALSE(connects("right", sasl::Mechanism::kScramSha256));
  EXPECT_THAT(condition(), testing::HasSubstr("does not offer SCRAM-SHA-256"));
}

TEST_F(KafkaClientTest, ASilentBrokerEndsTheConnectionAndIsNoRefusal) {
  port_.simulation.pause("broker");
  EXPECT_FALSE(connects("right"));
  EXPECT_EQ(ended_, Close::kTimeout);
  EXPECT_EQ(condition(), "");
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

TEST(BrokerLogins, AnOrdinaryUserMayNotActAsABroker) {
  testing_support::KafkaPort port;
  port.options().broker_logins = {true, "INSIDE", "User:broker"};
  api::ConnectionFacts connection;
  connection.listener = "INSIDE";
  for (const auto protocol : {SecurityProtocol::kSaslPlaintext, SecurityProtocol::kSaslSsl}) {
    connection.protocol = protocol;
    connection.principal.name = "User:broker";
    EXPECT_TRUE(api::may_act_as_broker(port.services, connection, 2, "Fetch"));
    connection.principal.name = "User:alice";
    EXPECT_FALSE(api::may_act_as_broker(port.services, connection, 2, "Fetch"));
  }
}

}  // namespace
}  // namespace barnabas::peer
