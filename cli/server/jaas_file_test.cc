#include "cli/server/jaas_file.h"

#include <gtest/gtest.h>

#include "common/random.h"
#include "security/sasl/jaas.h"

namespace barnabas::cli::server {
namespace {

constexpr char kJaasFile[] = R"(// The broker's users.
KafkaServer {
  org.apache.kafka.common.security.scram.ScramLoginModule required;
  org.apache.kafka.common.security.plain.PlainLoginModule required /* }; */
    user_ann="se;c}r\"et//";
};
outside.KafkaServer {
  org.apache.kafka.common.security.plain.PlainLoginModule required user_bob="secret";
};
Client { org.apache.zookeeper.server.auth.DigestLoginModule required; };
)";

TEST(JaasFile, GivesTheSettingOfEachServerSection) {
  const Pairs settings = parse_jaas_file(kJaasFile).value();
  ASSERT_EQ(settings.size(), 2U);
  EXPECT_EQ(settings[0].first, "sasl.jaas.config");
  EXPECT_EQ(sasl::parse_jaas(settings[0].second)->option("user_ann"), "se;c}r\"et//");
  EXPECT_EQ(settings[1].first, "listener.name.outside.plain.sasl.jaas.config");
}

TEST(JaasFile, RefusesAnUnfinishedSection) {
  for (const char* text :
       {"KafkaServer {", "KafkaServer { a }", "{ };", "KafkaServer", "a { b { }"}) {
    EXPECT_FALSE(parse_jaas_file(text).ok()) << text;
  }
}

TEST(JaasFile, DamagedTextGivesValidSettingsOrAnErrorWithoutSecrets) {
  const auto random = seeded_random(39);
  for (int round = 0; round < 2000; ++round) {
    std::string text = kJaasFile;
    for (int i = 0; i < 2; ++i)
      text[random->below(text.size())] = "{};\"'\\/* \n"[random->below(10)];
    if (random->chance(30)) text.resize(random->below(text.size()));
    const absl::StatusOr<Pairs> settings = parse_jaas_file(text);
    EXPECT_EQ(settings.status().ToString().find("secret"), std::string::npos) << text;
    for (const auto& [key, value] : settings.value_or(Pairs())) {
      EXPECT_TRUE(sasl::parse_jaas(value).ok()) << text;
    }
  }
}

}  // namespace
}  // namespace barnabas::cli::server
