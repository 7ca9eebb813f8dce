#include <gtest/gtest.h>

#include <random>
#include <sstream>

#include "cli/kafka_tools/console/consumer_config.h"
#include "cli/kafka_tools/console/line_parser.h"

namespace barnabas::cli::kafka_tools {
namespace {

class ClientProperties : public testing::Test {
 protected:
  Result<ConsumerOptions> consumer(JavaProperties properties) {
    properties["bootstrap.servers"] = "localhost:1";
    return consumer_options(*Arguments::parse({{"topic"}}, {"--topic=t"}), properties, warnings);
  }

  std::ostringstream warnings;
};

TEST_F(ClientProperties, TakeTheValuesOfJavaAndOfLibrdkafka) {
  const auto options = consumer(
      {{"auto.offset.reset", "smallest"},
       {"enable.auto.commit", "0"},
       {"max.poll.interval.ms", " 2147483647 "},
       {"partition.assignment.strategy", "org.apache.kafka.clients.consumer.StickyAssignor, range"},
       {"queued.min.messages", "1"},
       {"acks", "of another role"}});
  ASSERT_TRUE(options.has_value()) << error_text(options);
  EXPECT_EQ(options->reset, OffsetReset::kEarliest);
  EXPECT_FALSE(options->auto_commit);
  EXPECT_EQ(options->max_poll_interval.count(), INT32_MAX);
  EXPECT_EQ(options->assignors, (std::vector<std::string>{"sticky", "range"}));
  EXPECT_EQ(warnings.str(), "");
}

TEST_F(ClientProperties, BadValuesAndTrustPluginsAreNamed) {
  for (const auto& [key, value] : Settings{{"fetch.max.bytes", "4294967297"},
                                           {"max.poll.records", "0"},
                                           {"check.crcs", "maybe"},
                                           {"auto.offset.reset", "PT1H"},
                                           {"group.protocol", "share"},
                                           {"ssl.engine.factory.class", "com.example.Pinned"},
                                           {"ssl.trustmanager.algorithm", "Spiffe"}}) {
    const auto options = consumer({{key, value}, {"security.protocol", "SSL"}});
    EXPECT_NE(error_text(options).find(key), std::string::npos) << key;
  }
}

TEST_F(ClientProperties, SettingsThatCannotApplyAreWarnings) {
  for (const auto& [key, value] : Settings{{"group.remote.assignor", "range"},
                                           {"session.timeout.ms", "0x800"},
                                           {"ssl.curves.list", "X25519"},
                                           {"ssl.engine.factory.class", "com.example.Fast"}}) {
    const auto options = consumer(
        {{key, value}, {"security.protocol", "SSL"}, {"ssl.truststore.location", "ca.pem"}});
    ASSERT_TRUE(options.has_value()) << error_text(options);
    EXPECT_LT(options->heartbeat_interval, options->session_timeout);
    EXPECT_NE(warnings.str().find(key), std::string::npos) << key;
  }
}

TEST(LineParser, ReadsBackRandomRecords) {
  const auto parser = LineParser::create({{"parse.key", "true"},
                                          {"parse.headers", "true"},
                                          {"headers.separator", ";+"},
                                          {"null.marker", "NULL"}});
  std::mt19937 random(1);
  const auto field = [&] {
    return random() % 4 == 0 ? std::nullopt
                             : std::optional(std::string(random() % 3, "a:,"[random() % 3]));
  };
  for (int i = 0; i < 200; ++i) {
    const ProducerRecord record{field(), field(), {{"x", field()}, {"y", field()}}};
    std::string line;
    for (const auto& [key, value] : record.headers)
      line += key + ":" + value.value_or("NULL") + ";;";
    const auto read = parser->parse(
        line + "\t" + record.key.value_or("NULL") + "\t" + record.value.value_or("NULL"), i);
    ASSERT_TRUE(read.has_value()) << error_text(read);
    ASSERT_EQ(std::tie(read->key, read->value, read->headers),
              std::tie(record.key, record.value, record.headers));
  }
}

}  // namespace

}  // namespace barnabas::cli::kafka_tools
