#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/random.h"
#include "security/sasl/client_config.h"
#include "security/sasl/jaas.h"
#include "security/sasl/server_config.h"

namespace barnabas::sasl {
namespace {

const std::string kPlainLine = std::string(class_of(LoginModule::kPlain)) + " required ";

std::pair<ServerSettings, std::string> read_lines(const std::string& lines) {
  const Properties properties = Properties::parse(lines + "\n", "file").value();
  ConfigReader reader(properties);
  ServerSettings settings = read_server_settings(reader, {"IN", "OUT"}, /*reads_header=*/false);
  return {settings, std::string(first_errors(reader.findings()).message())};
}

TEST(Jaas, ReadsQuotesCommentsAndBareWords) {
  const auto entry =
      parse_jaas(kPlainLine + R"(/* c */ username = a-b.c password='x"y' user_d="1\\2\";" ; // e)");
  EXPECT_THAT(entry.value().options, testing::ElementsAre(testing::Pair("password", "x\"y"),
                                                          testing::Pair("user_d", "1\\2\";"),
                                                          testing::Pair("username", "a-b.c")));
}

TEST(Jaas, NamesPastedCharactersOutsideQuotes) {
  const auto error = [](const char* options) {
    return parse_jaas(kPlainLine + options).status().ToString();
  };
  EXPECT_THAT(error("a=\"1\"\u00a0b=\"2\";"), testing::HasSubstr("(U+00A0)"));
  EXPECT_THAT(error("a=\u201c1\u201d;"), testing::HasSubstr("curly quotes"));
  EXPECT_EQ(error("a=\"\u201c\u00a0\";"), "OK");
}

TEST(Jaas, ParsesWhatItFormats) {
  const auto random = seeded_random(2);
  const auto text = [&] {
    std::string out;
    for (uint64_t n = random->below(8); n > 0; --n) out += "a1_ \"'\\=;/*\n"[random->below(12)];
    return out;
  };
  for (int round = 0; round < 1000; ++round) {
    const JaasEntry entry{LoginModule::kScram, {{text(), text()}, {text(), text()}}};
    ASSERT_EQ(parse_jaas(format_jaas(entry)).value().options, entry.options) << format_jaas(entry);
  }
}

TEST(ServerConfig, TheMostSpecificKeyWins) {
  const auto [settings, errors] = read_lines(
      "sasl.enabled.mechanisms=plain\nlistener.name.out.sasl.enabled.mechanisms=SCRAM-SHA-512,"
      "PLAIN\n"
      "connections.max.reauth.ms=5\nlistener.name.out.scram-sha-512.connections.max.reauth.ms=0\n"
      "listener.name.in.plain.sasl.jaas.config=" +
      kPlainLine + "username=x password=y user_a=b;");
  EXPECT_EQ(errors, "");
  EXPECT_THAT(settings.listeners.at("IN").plain_users,
              testing::ElementsAre(testing::Pair("a", "b")));
  EXPECT_TRUE(settings.listeners.at("OUT").plain_users.empty());
  EXPECT_THAT(settings.listeners.at("OUT").max_session,
              testing::ElementsAre(testing::Key(Mechanism::kPlain)));
}

// CVE-2023-25194: a setting never names code to run.
TEST(ServerConfig, ErrorsSayWhyAndShowNoSecret) {
  const std::string oauth =
      "sasl.enabled.mechanisms=OAUTHBEARER\nsasl.oauthbearer.jwks.endpoint.url=";
  const std::string kerberos = "sasl.enabled.mechanisms=GSSAPI\nsasl.jaas.config=" +
                               std::string(class_of(LoginModule::kKerberos)) +
                               " required keyTab=\"/k\" principal=\"kafka/h@R\";\n";
  for (const auto& [lines, why] : std::map<std::string, std::string>{
           {"sasl.enabled.mechanisms=GSSAPI", "keyTab="},
           {kerberos + "sasl.kerberos.service.name=other", "not of this service"},
           {kerberos + "sasl.kerberos.principal.to.local.rules=RULE:[1:$2]", "$0 to $1"},
           {"delegation.token.secret.kex=hunter2", "is delegation.token.secret.key meant"},
           {"sasl.jaas.config=com.sun.security.auth.module.JndiLoginModule required a=hunter2;",
            "Java classes"},
           {"sasl.server.callback.handler.class=my.Handler", "Java classes"},
           {"sasl.jaas.config=" + kPlainLine + "user_a=\"hunter2\"", "\";\" is missing"},
           {"sasl.jaas.confg=hunter2", "is sasl.jaas.config meant"},
           {oauth, "Unsigned tokens"},
           {oauth + "https://user:hunter2@host/jwks", "must not contain"},
           {oauth + "http://provider/jwks", "Use https:"}}) {
    const std::string errors = read_lines(lines).second;
    EXPECT_THAT(errors, testing::HasSubstr(why));
    EXPECT_THAT(errors, testing::Not(testing::HasSubstr("hunter2")));
  }
}

TEST(ClientConfig, ReadsJavaAndLibrdkafkaNames) {
  const auto java =
      read_client_settings({{"sasl.mechanism", "PLAIN"},
                            {"sasl.jaas.config", kPlainLine + "username=a password=\"b:c\";"}});
  const auto rdkafka = read_client_settings(
      {{"sasl.mechanisms", "PLAIN"}, {"sasl.username", "a"}, {"sasl.password", "b:c"}});
  EXPECT_EQ(authorization_header(java.value()).value(), "Basic YTpiOmM=");
  EXPECT_EQ(authorization_header(rdkafka.value()).value(), "Basic YTpiOmM=");
  EXPECT_FALSE(read_client_settings({{"sasl.mechanism", "PLAIN"}, {"sasl.username", "a"}}).ok());
}

TEST(ClientConfig, ExplainsThatMskIamIsNotSupported) {
  const auto read = read_client_settings(
      {{"sasl.mechanism", "AWS_MSK_IAM"},
       {"sasl.jaas.config", "software.amazon.msk.auth.iam.IAMLoginModule required;"},
       {"sasl.client.callback.handler.class",
        "software.amazon.msk.auth.iam.IAMClientCallbackHandler"}});
  EXPECT_THAT(std::string(read.status().message()), testing::HasSubstr("SCRAM or mutual TLS"));
}

}  // namespace
}  // namespace barnabas::sasl
