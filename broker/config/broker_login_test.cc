#include "broker/config/broker_login.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace barnabas::broker {
namespace {

using testing::Contains;
using testing::HasSubstr;

constexpr char kScramListener[] = "listeners=SASL_PLAINTEXT://127.0.0.1:1\n";
constexpr char kScramMechanism[] = "sasl.mechanism.inter.broker.protocol=scram-sha-512\n";
constexpr char kScramJaas[] =
    "listener.name.sasl_plaintext.scram-sha-512.sasl.jaas.config="
    "org.apache.kafka.common.security.scram.ScramLoginModule required username=b "
    "password=hunter2;\n";

BrokerConfig parse_with_login(const std::string& lines) {
  const std::string base = "node.id=1\nlog.dirs=/data\ncontroller.quorum.voters=1@127.0.0.1:9640\n";
  return parse_config(Properties::parse(base + lines, "f").value(), 2).value();
}

TEST(BrokerLogin, ComesFromTheJaasLineOfTheInterBrokerListener) {
  const BrokerConfig config =
      parse_with_login(std::string(kScramListener) + kScramMechanism + kScramJaas);
  EXPECT_EQ(config.broker_login, (sasl::Login{sasl::Mechanism::kScramSha512, "b", "hunter2"}));
  EXPECT_TRUE(config.logins_may_be_brokers);
  EXPECT_THAT(config.warnings, testing::IsEmpty());
}

TEST(BrokerLogin, NoLoginIsABrokerUnlessTheSettingsCanWork) {
  const std::string both = std::string(kScramMechanism) + kScramJaas;
  for (const auto& [lines, why] : std::map<std::string, std::string>{
           {kScramJaas, "must be PLAIN, SCRAM"},
           {"sasl.mechanism.inter.broker.protocol=GSSAPI\n", "must be PLAIN, SCRAM"},
           {kScramMechanism, "needs a username and a password"},
           {both + "sasl.enabled.mechanisms=PLAIN\n", "lacks SCRAM-SHA-512"},
           {both + "listener.security.protocol.map=CONTROLLER:SSL\nssl.keystore.location=/missing\n"
                   "ssl.truststore.location=/missing\n",
            "have certificates"}}) {
    const BrokerConfig config = parse_with_login(kScramListener + lines);
    EXPECT_FALSE(config.broker_login.has_value() || config.logins_may_be_brokers) << lines;
    EXPECT_THAT(config.warnings, Contains(HasSubstr(why)));
    EXPECT_THAT(config.warnings, testing::Not(Contains(HasSubstr("hunter2"))));
  }
}

TEST(BrokerLogin, BrokersOnPlaintextAcceptLoginsOnlyWithTheSetting) {
  const std::string listeners = "listeners=PLAINTEXT://127.0.0.1:2,SASL_PLAINTEXT://127.0.0.1:1\n";
  EXPECT_FALSE(parse_with_login(listeners).logins_may_be_brokers);
  const BrokerConfig config = parse_with_login(listeners + kScramMechanism + kScramJaas);
  EXPECT_TRUE(config.logins_may_be_brokers);
  EXPECT_FALSE(config.broker_login.has_value());
}

}  // namespace
}  // namespace barnabas::broker
