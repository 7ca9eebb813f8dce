#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/config/config.h"

namespace barnabas::broker {
namespace {

// The stores do not exist, which is a warning here and an error when the broker starts.
absl::StatusOr<BrokerConfig> parse_secured(const std::string& lines) {
  return parse_config(
      Properties::parse(
          "node.id=1\nlog.dirs=/data\ncontroller.quorum.voters=1@127.0.0.1:9640\n"
          "ssl.keystore.location=/missing/own.pem\nssl.truststore.location=/missing/ca.pem\n" +
              lines,
          "f")
          .value(),
      2);
}

TEST(ListenerSecurity, APrefixOverridesASettingForOneListener) {
  const auto config = parse_secured(
      "listeners=IN://0.0.0.0:1,OUT://0.0.0.0:2,SASL_SSL://"
      "0.0.0.0:3\nsasl.enabled.mechanisms=SCRAM-SHA-256\n"
      "listener.security.protocol.map=IN:SSL,OUT:ssl,CONTROLLER:SSL\nssl.client.auth=required\n"
      "ssl.keystore.key.location=/missing/own.key\nlistener.name.out.ssl.client.auth=requested\n"
      "listener.name.out.ssl.keystore.location=/missing/public.p12\n");
  ASSERT_TRUE(config.ok()) << config.status();
  const std::vector<ListenerConfig>& listeners = config->listeners;
  EXPECT_EQ(listeners[0].tls.client_auth, ClientAuth::kRequired);
  EXPECT_EQ(listeners[1].tls.client_auth, ClientAuth::kRequested);
  EXPECT_EQ(listeners[2].tls.client_auth, ClientAuth::kNone);
  EXPECT_EQ(listeners[1].tls.keystore, KeyStore{.location = "/missing/public.p12"});
  EXPECT_EQ(listeners[1].tls.truststore.location, "/missing/ca.pem");
  EXPECT_EQ(config->inter_broker_listener, "IN");
  EXPECT_TRUE(config->controller_tls.has_value());
  EXPECT_FALSE(config->metrics_tls.has_value());
}

TEST(ListenerSecurity, BrokersStayOnPlaintextUntilTheFileMovesThem) {
  const std::string both = "listeners=SSL://127.0.0.1:1,PLAINTEXT://127.0.0.1:2\n";
  EXPECT_EQ(parse_secured(both)->inter_broker_listener, "PLAINTEXT");
  const auto moved = parse_secured(both + "security.inter.broker.protocol=SSL\n");
  EXPECT_EQ(moved->inter_broker_listener, "SSL");
  EXPECT_THAT(moved->remarks, testing::Contains(testing::HasSubstr("not secured until")));
}

TEST(ListenerSecurity, MistakesAreRefusedWithoutShowingSecrets) {
  for (const auto& [line, words] : std::vector<std::pair<std::string, std::string>>{
           {"ssl.client.auth=yes", "none, requested or required"},
           {"ssl.keystore.pasword=hunter2", "is ssl.keystore.password meant?"},
           {"ssl.enabled.protocols=TLSv1.1", "TLSv1.2"},
           {"ssl.principal.mapping.rules=RULE:(/x/", "bad pattern"},
           {"ssl.keystore.certificate.chain=hunter2", "not PEM, PKCS#12 or JKS"},
           {"principal.builder.class=com.example.Builder", "Java plugins"},
           {"metrics.security.protocol=SASL_SSL", "PLAINTEXT or SSL"}}) {
    const std::string message(
        parse_secured("listeners=SSL://127.0.0.1:1\n" + line + "\n").status().message());
    EXPECT_THAT(message, testing::HasSubstr(words)) << line;
    EXPECT_THAT(message, testing::Not(testing::HasSubstr("hunter2")));
  }
  EXPECT_THAT(std::string(parse_secured("").status().message()),
              testing::HasSubstr("nothing is encrypted"));
}

}  // namespace
}  // namespace barnabas::broker
