#include "cli/kafka_tools/framework/arguments.h"

#include <gtest/gtest.h>

#include <sstream>

#include "cli/kafka_tools/framework/setting.h"
#include "cli/kafka_tools/framework/tools.h"

namespace barnabas::cli::kafka_tools {
namespace {

const std::vector<Flag> kFlags = {
    {"topic"},
    {"topic-id"},
    {"subject", Takes::kValue, "", "topic"},
    {"create", Takes::kNothing},
    {"state", Takes::kMaybe},
    {"config", Takes::kValues},
    {"formatter-property", Takes::kValues},
    {"property", Takes::kValues, "", "formatter-property"},
};

Arguments parsed(const std::vector<std::string>& words) {
  auto out = Arguments::parse(kFlags, words);
  EXPECT_TRUE(out.has_value()) << error_text(out);
  return out.value_or(Arguments());
}

std::string refused(const std::vector<std::string>& words) {
  return error_text(Arguments::parse(kFlags, words));
}

TEST(ToolArguments, ValuesStandBehindTheFlagOrAnEqualsSign) {
  EXPECT_EQ(parsed({"--topic", "a"}).value("topic"), "a");
  EXPECT_EQ(parsed({"--topic=a=b"}).value("topic"), "a=b");
  EXPECT_EQ(parsed({"--config", "x=1", "--config", "y=2"}).values("config"),
            (std::vector<std::string>{"x=1", "y=2"}));
}

TEST(ToolArguments, ANegativeNumberIsAValue) {
  EXPECT_EQ(*parsed({"--topic", "-1"}).number("topic"), -1);
}

TEST(ToolArguments, AFlagMayBeCutShortWhereOnlyOneIsMeant) {
  EXPECT_TRUE(parsed({"--crea"}).has("create"));
  EXPECT_EQ(parsed({"--topic", "a"}).value("topic"), "a") << "a whole name is never ambiguous";
  EXPECT_EQ(refused({"--to", "a"}), "to is ambiguous: it could be topic, topic-id");
}

TEST(ToolArguments, OldNamesStandForNewOnes) {
  EXPECT_EQ(
      parsed({"--property", "a=b", "--formatter-property", "c=d"}).values("formatter-property"),
      (std::vector<std::string>{"a=b", "c=d"}));
}

TEST(ToolArguments, AnOldNameIsIgnoredBesideTheNewOne) {
  EXPECT_EQ(parsed({"--subject", "a", "--topic", "b"}).value("topic"), "b");
  EXPECT_EQ(parsed({"--topic", "b", "--subject", "a"}).value("topic"), "b");
  EXPECT_EQ(parsed({"--subject", "a"}).value("topic"), "a");
}

TEST(ToolArguments, AValueMayBeLeftOutWhereItIsOptional) {
  const Arguments without = parsed({"--state", "--create"});
  EXPECT_TRUE(without.has("state"));
  EXPECT_EQ(without.value("state"), std::nullopt);
  EXPECT_EQ(parsed({"--state", "Stable"}).value("state"), "Stable");
}

TEST(ToolArguments, WhatIsWrongIsNamed) {
  EXPECT_EQ(refused({"--tpoic", "a"}), "tpoic is not a recognized option");
  EXPECT_EQ(refused({"--topic"}), "Option topic requires an argument");
  EXPECT_EQ(refused({"--topic", "--create"}), "Option topic requires an argument");
  EXPECT_EQ(refused({"--create=false"}), "Option create takes no argument");
  EXPECT_EQ(refused({"--topic", "a", "--topic", "b"}),
            "Found multiple arguments for option topic, but you asked for only one");
  EXPECT_FALSE(parsed({"--topic", "many"}).number("topic").has_value());
}

TEST(ToolArguments, ANumberMustFitItsType) {
  EXPECT_EQ(*parsed({"--topic", "32767"}).narrow_or<int16_t>("topic", 0), 32767);
  EXPECT_FALSE(parsed({"--topic", "65537"}).narrow_or<int16_t>("topic", 0).has_value());
  EXPECT_FALSE(parsed({"--topic", "-65535"}).narrow_or<int16_t>("topic", 0).has_value());
}

TEST(ToolArguments, ExtraWordsAreIgnoredUnlessTheToolHasCommands) {
  std::stringstream text;
  Invocation call("", kFlags, {text, text, text});
  EXPECT_EQ(call.read({"--create=true", "extra", "--topic", "--a", "--", "--state"}), std::nullopt);
  EXPECT_TRUE(text.str().starts_with("Warning: argument 2 ")) << text.str();
  EXPECT_EQ(call.value("topic"), "--a");
  EXPECT_EQ(call.count({"create", "state"}), 1);
  EXPECT_EQ(call.read({"command", "extra"}, /*commands=*/1), 1);
}

TEST(ToolArguments, AChangeIsRefusedIfItWouldIgnoreAFlag) {
  std::stringstream text;
  EXPECT_EQ(topics({"--bootstrap-server=", "--delete", "--topic=.*", "--unavailable-partitions"},
                   {text, text, text}),
            1);
  EXPECT_TRUE(text.str().starts_with("Option \"[delete]\" can't be used")) << text.str();
  text.str("");
  EXPECT_EQ(
      configs({"--bootstrap-server=", "--alter", "--topic=t", "--broker=1"}, {text, text, text}),
      1);
  EXPECT_TRUE(text.str().starts_with("Name one entity")) << text.str();
}

TEST(Patterns, ACommaMeansOrAndTheWholeNameMustMatch) {
  const auto pattern = NamePattern::compile("alpha, b.*");
  ASSERT_TRUE(pattern.has_value());
  EXPECT_TRUE(pattern->matches("alpha"));
  EXPECT_TRUE(pattern->matches("beta"));
  EXPECT_FALSE(pattern->matches("alphabet"));
  EXPECT_FALSE(NamePattern::compile("*x").has_value());
}

TEST(Patterns, WhatANameMustNotBeginWithStandsInFrontAsInJava) {
  for (const char* text : {"^(?!__).*", "(?!__|x(y|z)).*"}) {
    const auto pattern = NamePattern::compile(text);
    ASSERT_TRUE(pattern.has_value()) << error_text(pattern);
    EXPECT_TRUE(pattern->matches("board")) << text;
    EXPECT_FALSE(pattern->matches("__consumer_offsets")) << text;
  }
  EXPECT_FALSE(NamePattern::compile("(?!__|x(y|z)).*")->matches("xyz"));
  EXPECT_TRUE(NamePattern::compile("a(?!b).")->matches("ac"));
  EXPECT_TRUE(NamePattern::compile("(?!__).*,__mine")->matches("__mine"));
}

TEST(Patterns, OfConsumerGroupsAreValidatedInKafkasWords) {
  const auto said = [](const std::string& pattern, int code) {
    std::istringstream in;
    std::ostringstream out, err;
    EXPECT_EQ(consumer_groups({"--validate-regex", pattern}, {in, out, err}), code) << err.str();
    return out.str();
  };
  EXPECT_EQ(said("board-.*", 0), "The regular expression `board-.*` is valid.\n");
  EXPECT_EQ(said("[a", 1).rfind("The regular expression `[a` is invalid: missing ", 0), 0U);
}

TEST(Exceptions, AreNamedByTheirJavaClass) {
  EXPECT_EQ(exception_class(ErrorCode::kVoterNotFound),
            "org.apache.kafka.common.errors.VoterNotFoundException");
  EXPECT_EQ(exception_class(ErrorCode::kKafkaStorageError),
            "org.apache.kafka.common.errors.KafkaStorageException");
  EXPECT_EQ(exception(ErrorCode::kKafkaStorageError, std::nullopt),
            "org.apache.kafka.common.errors.KafkaStorageException: Disk error when trying to "
            "access log file on the disk.");
}

}  // namespace
}  // namespace barnabas::cli::kafka_tools
