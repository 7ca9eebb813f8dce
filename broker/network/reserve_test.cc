// Which connections a broker at its connection limit keeps.

#include <gtest/gtest.h>

#include <memory>
#include <utility>

#include "broker/network/connection.h"
#include "broker/peer/kafka_client.h"
#include "broker/testing/kafka_port.h"
#include "kafka/messages/metadata.h"
#include "security/sasl/authenticator.h"

namespace barnabas::network {
namespace {

// A simulated link that was accepted beyond the limits.
class LinkBeyondLimit final : public Link {
 public:
  LinkBeyondLimit(LinkPtr link, int& admitted) : link_(std::move(link)), admitted_(admitted) {}

  bool is_brokers_only() const override { return true; }
  bool admit_broker() override { return ++admitted_ > 0; }

  void start(LinkSink& sink) override { link_->start(sink); }
  bool send(BufferChain frame) override { return link_->send(std::move(frame)); }
  void mute(bool muted) override { link_->mute(muted); }
  void close() override { link_->close(); }
  Endpoint local() const override { return link_->local(); }
  Endpoint peer() const override { return link_->peer(); }

 private:
  const LinkPtr link_;
  int& admitted_;
};

class FullBroker : public testing::Test, protected peer::KafkaClient::Events {
 protected:
  FullBroker() {
    port_.services.authenticator = &authenticator_;
    port_.options().broker_logins = {true, "SASL", "User:broker"};
    Endpoint at = port_.endpoint;
    ++at.port;
    listening_ = *port_.broker_transport.listen(
        at, {Channel::kKafka}, {&port_.broker}, [this](Channel, LinkPtr link) {
          const bool uses_login = dialer_.login != nullptr;
          connection_ = std::make_shared<Connection>(
              std::make_unique<LinkBeyondLimit>(std::move(link), admitted_), port_.broker,
              uses_login ? "SASL" : "PLAINTEXT", port_.services, ConnectionLimits{}, nullptr,
              uses_login ? SecurityProtocol::kSaslPlaintext : SecurityProtocol::kPlaintext);
          connection_->start();
        });
    to_ = at;
  }

  static sasl::ServerSettings settings() {
    sasl::ServerSettings out;
    sasl::ListenerSettings& listener = out.listeners["SASL"];
    listener.mechanisms = {sasl::Mechanism::kPlain};
    listener.plain_users = {{"broker", "secret"}, {"alice", "secret"}};
    return out;
  }
  void connected() override {}
  void ended(Close) override {}

  void log_in_as(const char* user) {
    dialer_.login =
        std::make_shared<sasl::Login>(sasl::Login{sasl::Mechanism::kPlain, user, "secret"});
  }
  void connect() {
    admitted_ = 0;
    client_ = std::make_unique<peer::KafkaClient>(dialer_, port_.client, Channel::kKafka,
                                                  static_cast<peer::KafkaClient::Events&>(*this));
    client_->connect(to_);
    ASSERT_TRUE(port_.until([&] { return client_->is_connected(); }));
  }
  bool is_served(std::string_view client_id) {
    connect();
    bool answered = false;
    client_->call<kafka::MetadataResponse>(
        kafka::MetadataRequest(), {.version = 9, .client_id = client_id},
        [&](const absl::Status&, const kafka::MetadataResponse&) { answered = true; });
    EXPECT_TRUE(port_.until([&] { return answered || !client_->is_connected(); }));
    EXPECT_EQ(admitted_, answered ? 1 : 0);
    return answered;
  }

  testing_support::KafkaPort port_;
  sasl::Authenticator authenticator_{settings(),
                                     {port_.broker, port_.broker, nullptr, no_audit_log()}};
  peer::Dialer dialer_{port_.client_transport};
  Endpoint to_;
  int admitted_ = 0;
  std::unique_ptr<Listening> listening_;
  std::shared_ptr<Connection> connection_;
  std::unique_ptr<peer::KafkaClient> client_;
};

TEST_F(FullBroker, S109_AdmitsBrokersOfEveryReleaseAndNoClient) {
  for (const char* id : {"barnabas-replica", "barnabas-transactions", "barnabas-repair"}) {
    EXPECT_TRUE(is_served(id)) << id;
  }
  for (const char* id : {"rdkafka", "barnabas-cli", ""}) EXPECT_FALSE(is_served(id)) << id;
  dialer_.negotiates = true;
  EXPECT_FALSE(is_served("barnabas-mirror")) << "another cluster's mirror is a client";
}

TEST_F(FullBroker, AGreetingAdmitsAnyLinkBetweenBrokers) {
  dialer_.greets = true;
  EXPECT_TRUE(is_served("a-new-kind-of-link"));
  connect();
  EXPECT_TRUE(port_.until([&] { return admitted_ == 1; })) << "also one that has nothing to send";
}

TEST_F(FullBroker, S109_OnASecuredListenerTheClientIdIsNotEnough) {
  dialer_.greets = true;
  log_in_as("broker");
  EXPECT_TRUE(is_served("barnabas-replica"));
  log_in_as("alice");
  EXPECT_FALSE(is_served("barnabas-replica"));
}

}  // namespace
}  // namespace barnabas::network
