#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/config/config.h"

namespace barnabas::broker {
namespace {

constexpr char kRegistryStores[] =
    "ssl.keystore.location=/missing/own.pem\nssl.truststore.location=/missing/ca.pem\n";

// The registry's protocol, or the error.
std::string registry_protocol(const std::string& listener, const std::string& lines) {
  const auto config = parse_config(
      Properties::parse("node.id=1\nlog.dirs=/data\ncontroller.quorum.voters=1@127.0.0.1:9640\n"
                        "schema.registry.listener=" +
                            listener + "\n" + lines,
                        "f")
          .value(),
      2);
  return config.ok() ? to_string(config->registry.protocol)
                     : std::string(config.status().message());
}

TEST(RegistrySettings, TheRegistryIsAsProtectedAsTheKafkaListeners) {
  const std::string tls = kRegistryStores + std::string("listeners=SSL://:1\n");
  EXPECT_EQ(registry_protocol("127.0.0.1:8081", ""), "PLAINTEXT");
  EXPECT_EQ(registry_protocol(":8081", tls), "SSL");
  EXPECT_EQ(registry_protocol(":8081", tls + "listener.name.ssl.ssl.client.auth=required"),
            "SASL_SSL");
  EXPECT_EQ(registry_protocol(
                ":8081",
                kRegistryStores + std::string("listeners=PLAINTEXT://127.0.0.1:1,SASL_SSL://:2")),
            "SASL_SSL");
  EXPECT_EQ(registry_protocol(
                ":8081", kRegistryStores + std::string("schema.registry.security.protocol=SSL")),
            "SSL");
}

TEST(RegistrySettings, NothingFailsOpen) {
  using testing::HasSubstr;
  const std::string sasl = "listeners=SASL_PLAINTEXT://127.0.0.1:1\n";
  EXPECT_THAT(registry_protocol(":8081", ""), HasSubstr("open to any client"));
  EXPECT_EQ(registry_protocol(":8081", "allow.insecure.listener=true"), "PLAINTEXT");
  EXPECT_THAT(registry_protocol(":8081", sasl), HasSubstr("has no key store"));
  EXPECT_THAT(registry_protocol(":8081", sasl + "schema.registry.security.protocol=SASL_PLAINTEXT"),
              HasSubstr("passwords without encryption"));
  EXPECT_THAT(registry_protocol(":8081", "schema.registry.security.protocol=HTTPS"),
              HasSubstr("must be PLAINTEXT"));
  EXPECT_THAT(registry_protocol("http://localhost:8081", ""), HasSubstr("is not HOST:PORT"));
}

}  // namespace
}  // namespace barnabas::broker
