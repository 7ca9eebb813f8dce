#include "common/config/properties.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <random>

namespace barnabas {
namespace {

using testing::HasSubstr;
using testing::Not;

std::string value(std::string_view text, std::string_view key) {
  const auto parsed = Properties::parse(text, "test.properties");
  if (!parsed.ok()) return parsed.status().ToString();
  const auto* entry = parsed->find(key);
  return entry == nullptr ? "(none)" : entry->value;
}

std::string error(std::string_view text) {
  return std::string(Properties::parse(text, "test.properties").status().message());
}

std::string warning(std::string_view text) {
  const Properties parsed = Properties::parse(text, "test.properties").value();
  return parsed.warnings().empty() ? "" : parsed.warnings()[0].text;
}

TEST(Properties, KeysEndAtEqualsColonOrBlank) {
  EXPECT_EQ(value("a=1", "a"), "1");
  EXPECT_EQ(value("a: 1", "a"), "1");
  EXPECT_EQ(value("a 1", "a"), "1");
  EXPECT_EQ(value("  a  =  1  ", "a"), "1");
  EXPECT_EQ(value("a = b = c", "a"), "b = c");
  EXPECT_EQ(value("listeners=PLAINTEXT://:9092", "listeners"), "PLAINTEXT://:9092");
  EXPECT_EQ(value("a\n", "a"), "");
  EXPECT_EQ(value("a=", "a"), "");
}

TEST(Properties, CommentsAndBlankLinesSayNothing) {
  const auto parsed = Properties::parse("# a=1\n\n   ! b=2\r\nc=3 # part of the value\r\n", "t");
  ASSERT_TRUE(parsed.ok());
  EXPECT_EQ(parsed->entries().size(), 1u);
  EXPECT_EQ(parsed->find("c")->value, "3 # part of the value");
}

TEST(Properties, ALineThatEndsInABackslashGoesOnInTheNext) {
  EXPECT_EQ(value("a=one,\\\n   two\nb=3", "a"), "one,two");
  EXPECT_EQ(value("a=one,\\\n   two\nb=3", "b"), "3");
  EXPECT_EQ(value("a=one\\\\\nb=3", "a"), "one\\");
  EXPECT_EQ(value("a=one\\\n# two", "a"), "one# two");
}

TEST(Properties, EscapesAreJavas) {
  EXPECT_EQ(value("a\\=b\\:c\\ d=1", "a=b:c d"), "1");
  EXPECT_EQ(value("a=x\\ty\\nz\\\\\\u00e9\\u20AC", "a"), "x\ty\nz\\\xc3\xa9\xe2\x82\xac");
  EXPECT_THAT(error("a=1\nb=\\u00g0"), HasSubstr("test.properties:2: b=\\u00g0"));
  EXPECT_THAT(error("b=\\u00"), HasSubstr("four hexadecimal digits"));
}

TEST(Properties, LineNumbersCountRealLines) {
  const auto parsed = Properties::parse("#\na=1,\\\n2\n\nb=3\n", "t");
  ASSERT_TRUE(parsed.ok());
  EXPECT_EQ(parsed->find("a")->line, 2);
  EXPECT_EQ(parsed->find("b")->line, 5);
  EXPECT_EQ(parsed->where("b"), "t:5: b=3");
}

TEST(Properties, TheLastOfTwoLinesWinsWithAWarningThatQuotesBoth) {
  const std::string text = "node.id=1\nx=2\nnode.id = 3\n";
  EXPECT_EQ(value(text, "node.id"), "3");
  EXPECT_EQ(warning(text),
            "test.properties:3: node.id = 3: 'node.id' is set twice; this line replaces "
            "test.properties:1: node.id=1");
}

TEST(Properties, WarnsAboutQuotesAndCommentsThatBecomePartOfAValue) {
  EXPECT_THAT(warning("log.dirs=\"/data\"\n"), HasSubstr("quotes are part of the value"));
  EXPECT_THAT(warning("log.dirs=/data # big disk\n"), HasSubstr("from # on is part of the value"));
  EXPECT_THAT(warning("a=1,\\ \n2\n"), HasSubstr("blank after the final"));
  EXPECT_EQ(warning("log.dirs=/data#1\n"), "");
}

TEST(Properties, AMarkLineEndingsAndInvisibleBlanksChangeNothing) {
  const std::string b = "\u00e9\U0001F600";
  for (const std::string& text :
       {"\ufeffa=1\nb=" + b, "a=1\rb=" + b + "\r", "a=1\r\r\nb=" + b + "\r\n",
        "\u00a0a\u00a0=\u200b1\u00a0\n\ufeffb=" + b}) {
    const auto parsed = Properties::parse(text, "t");
    ASSERT_TRUE(parsed.ok()) << parsed.status();
    ASSERT_EQ(value(text, "a"), "1") << text;
    ASSERT_EQ(value(text, "b"), b) << text;
    EXPECT_EQ(parsed->find("b")->line, 2);
  }
}

TEST(Properties, OnlyACommentMayBeInAnotherEncoding) {
  EXPECT_EQ(value("# caf\xe9\\\n  ! caf\xe9\na=1\n", "a"), "1");
  for (const char* text :
       {"# \xe9\na=p\xe4ss\n", "a=1\nlog.dirs=/\xe4\n", "a=1\\\n#\xe9\n", "\nb=1 #\xe9\n"}) {
    EXPECT_EQ(error(text), "test.properties, line 2: not UTF-8; save it as UTF-8") << text;
  }
}

TEST(Properties, RandomBytesGiveEntriesOrErrorsWithALine) {
  constexpr std::string_view kBytes("ab=: \\u0#\r\n\0\xff\xfe\xd8\xdc\xc2\xa0", 18);
  for (uint32_t seed = 0; seed < 3000; ++seed) {
    std::seed_seq sequence{seed};
    std::minstd_rand random(sequence);
    std::string text(random() % 24, ' ');
    for (char& c : text) c = kBytes[random() % kBytes.size()];
    std::vector<ConfigFinding> findings;
    const Properties read = Properties::parse_all(text, "t", findings);
    for (const ConfigFinding& finding : findings) EXPECT_GT(finding.line, 0) << seed;
    for (const auto& [key, entry] : read.entries()) {
      EXPECT_FALSE(key.empty()) << seed;
      EXPECT_EQ(entry.text.find_first_of("\r\n"), std::string::npos) << seed;
    }
  }
}

TEST(Properties, AValueWithoutKeyIsAnError) { EXPECT_THAT(error("=1"), HasSubstr("no key")); }

TEST(Properties, AFileThatWasCutIsNamedWithItsLine) {
  EXPECT_THAT(error("a=1\nb=2,\\"), HasSubstr("test.properties:2: b=2,\\"));
  EXPECT_THAT(error("a=1\nb=2,\\\n"), HasSubstr("the file ends inside this line"));
  EXPECT_THAT(error("node.id=1\nlog.di"), HasSubstr("test.properties:2: log.di"));
  EXPECT_EQ(value("node.id=1\nlog.dirs=/d", "log.dirs"), "/d");  // no end of the line: well
  EXPECT_THAT(error(std::string_view("a=1\nb\0\0\0", 8)), HasSubstr("test.properties, line 2"));
  EXPECT_THAT(error(std::string_view("a=1\nb\0\0\0", 8)), HasSubstr("zero bytes"));
}

TEST(Properties, AllThatIsWrongIsFoundAtOnce) {
  std::vector<ConfigFinding> findings;
  const Properties read = Properties::parse_all("a=1\nb=\\u00g0\na=2\n=3\nc=4\n", "t", findings);
  ASSERT_EQ(findings.size(), 2u);
  EXPECT_EQ(findings[0].line, 2);
  EXPECT_EQ(findings[1].line, 4);
  EXPECT_EQ(read.find("a")->value, "2");
  EXPECT_EQ(read.find("c")->value, "4");
  const std::string all(first_errors(findings).message());
  EXPECT_THAT(all, HasSubstr("t:2"));
  EXPECT_THAT(all, HasSubstr("t:4"));
}

TEST(Properties, VariablesAreNamedAsKafkasImagesNameThem) {
  EXPECT_EQ(key_of_variable("KAFKA_NODE_ID"), "node.id");
  EXPECT_EQ(key_of_variable("KAFKA_LISTENER_SECURITY_PROTOCOL_MAP"),
            "listener.security.protocol.map");
  EXPECT_EQ(key_of_variable("KAFKA_A__B_C___D"), "a_b.c-d");
  EXPECT_EQ(key_of_variable("KAFKA_HEAP_OPTS"), "");
  EXPECT_EQ(key_of_variable("KAFKA_JMX_PORT"), "");
  EXPECT_EQ(key_of_variable("KAFKA_"), "");
  EXPECT_EQ(key_of_variable("PATH"), "");
}

TEST(Properties, TheEnvironmentCountsMoreThanTheFileAndSaysSo) {
  Properties properties = Properties::parse("node.id=1\nlog.dirs=/d\n", "t").value();
  const auto remarks =
      properties.take_environment({"HOME=/root", "KAFKA_NODE_ID=7", "KAFKA_NUM_PARTITIONS=3"});
  EXPECT_EQ(properties.find("node.id")->value, "7");
  EXPECT_EQ(properties.find("num.partitions")->value, "3");
  EXPECT_EQ(properties.find("log.dirs")->value, "/d");
  EXPECT_EQ(properties.where("node.id"), "environment: KAFKA_NODE_ID=7");
  ASSERT_EQ(remarks.size(), 1u);
  EXPECT_THAT(remarks[0], HasSubstr("KAFKA_NODE_ID"));
  EXPECT_THAT(remarks[0], HasSubstr("t:1"));
}

TEST(Properties, ASecretIsQuotedNowhere) {
  for (const char* key :
       {"ssl.keystore.password", "sasl.jaas.config", "client.SECRET", "ssl.key", "oauth.token"}) {
    EXPECT_TRUE(is_secret(key)) << key;
  }
  EXPECT_FALSE(is_secret("node.id"));

  const std::string twice = warning("ssl.key.password=hunter2\nssl.key.password=hunter3\n");
  EXPECT_THAT(twice, HasSubstr("test.properties:2: ssl.key.password=[hidden]"));
  EXPECT_THAT(twice, Not(HasSubstr("hunter")));
  EXPECT_THAT(error("ssl.key.password=hunter2\\u00g0\n"), Not(HasSubstr("hunter")));
  EXPECT_THAT(error("ssl.key.password=hunter2\\"), Not(HasSubstr("hunter")));

  Properties properties("t");
  properties.take_environment({"KAFKA_PASSWORD=hunter2"});
  EXPECT_EQ(properties.find("password")->value, "hunter2");
  EXPECT_EQ(properties.where("password"), "environment: KAFKA_PASSWORD=[hidden]");
  properties.set("password", "hunter3");
  EXPECT_EQ(properties.where("password"), "command line: password=[hidden]");
}

TEST(Properties, WhatIsSetOnTheCommandLineWins) {
  Properties properties = Properties::parse("a=1", "t").value();
  properties.set("a", "2");
  EXPECT_EQ(properties.find("a")->value, "2");
  EXPECT_EQ(properties.where("a"), "command line: a=2");
}

TEST(Properties, AFileThatIsNotThereIsAnErrorWithItsPath) {
  const auto missing = Properties::read_file("/does/not/exist");
  EXPECT_THAT(std::string(missing.status().message()), HasSubstr("/does/not/exist"));
  // What a container gets where a file was to be mounted that is not there.
  EXPECT_THAT(std::string(Properties::read_file("/tmp").status().message()),
              HasSubstr("Is a directory"));
  const std::string path = testing::TempDir() + "/p.properties";
  std::ofstream(path) << "a=1\n";
  EXPECT_EQ(Properties::read_file(path).value().find("a")->value, "1");
}

TEST(Properties, ALineThatFellOutOfASecretIsNeverShown) {
  const auto parsed = Properties::parse(
      "sasl.jaas.config=Module required \\\n user_a=\"one\"\n user_b.c=\"HIDDEN\";\n"
      "ssl.keystore.key=-----BEGIN\nHIDDEN/abc=\nlisteners=x\n",
      "f");
  ASSERT_TRUE(parsed.ok()) << parsed.status();
  EXPECT_EQ(parsed->entries().size(), 3U);
  ASSERT_EQ(parsed->warnings().size(), 2U);
  for (const ConfigFinding& warning : parsed->warnings()) {
    EXPECT_EQ((warning.key + warning.text).find("HIDDEN"), std::string::npos) << warning.text;
  }
}

TEST(Properties, VariablesAreUnescapedOnlyInRulesAndPemText) {
  Properties settings;
  settings.take_environment({R"(KAFKA_LISTENER_NAME_A_SSL_PRINCIPAL_MAPPING_RULES=\\w\d\\n)",
                             R"(KAFKA_SSL_KEYSTORE_KEY=a\nb)", R"(KAFKA_SSL_KEY_PASSWORD=a\\b\n)"});
  EXPECT_EQ(settings.find("listener.name.a.ssl.principal.mapping.rules")->value, R"(\w\d\n)");
  EXPECT_EQ(settings.find("ssl.keystore.key")->value, "a\nb");
  EXPECT_EQ(settings.find("ssl.key.password")->value, R"(a\\b\n)");
}

}  // namespace
}  // namespace barnabas
