#include "client/kafka_login.h"

#include <gtest/gtest.h>

#include "client/admin_grpc.h"
#include "client/broker_relay.h"
#include "client/testing/scripted_broker.h"

namespace barnabas::client {
namespace {

ConnectionSettings with_delegation_token() {
  return {.sasl = {.mechanism = sasl::Mechanism::kScramSha256, .is_delegation_token = true},
          .protocol = SecurityProtocol::kSaslPlaintext};
}

TEST(KafkaLogin, LibrdkafkaIsNotStartedWithADelegationToken) {
  ConnectionSettings settings = with_delegation_token();
  EXPECT_EQ(prepare_login(settings).error_or(Problem{}).exit, ExitCode::kUsage);
  settings.sasl.is_delegation_token = false;
  EXPECT_TRUE(prepare_login(settings).has_value());
}

TEST(KafkaLogin, KerberosAndTokensUseTheRelayAlthoughAControllerListens) {
  ScriptedBroker listener;
  ConnectionSettings settings = with_delegation_token();
  settings.bootstrap = listener.endpoint();
  settings.controllers = {listener.endpoint()};
  settings.controllers_are_guessed = true;
  EXPECT_NE(connect_controllers(settings, Milliseconds(1000)).relay(), nullptr);
  settings.sasl = {.mechanism = sasl::Mechanism::kGssapi};
  EXPECT_NE(connect_controllers(settings, Milliseconds(1000)).relay(), nullptr);
  EXPECT_EQ(listener.asked(kafka::ApiVersionsRequest::kApiKey), 0);
  settings.sasl = {.mechanism = sasl::Mechanism::kPlain};
  EXPECT_FALSE(needs_relay(settings));
}

}  // namespace
}  // namespace barnabas::client
