#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

#include "cli/kafka_tools/framework/json_input.h"
#include "cli/kafka_tools/framework/offsets_csv.h"
#include "common/escape.h"

namespace barnabas::cli::kafka_tools {
namespace {

using ErrorCases = std::vector<std::pair<std::string, std::string>>;

TEST(OffsetsCsv, ReadsWhatSpreadsheetsSave) {
  for (const char* text : {
           "t,0,1200\nt,1,15\n\n",
           "t,0,1200,\n,,,\nt,1,15,\n",
           "sep=;\nt;0;1200\nt;1;15",
           "t\t0\t1200.0\nt\t1\t15\n",
           " \"t\" , 0 ,\"1200\"\n# t,7,7\n#note\nt,1,15\nt,1,15\n",
           "Plan, for Monday\n\nOffset,Topic,Partition\n1200,t,0\n15,t,1\n",
           "\nWarn: Partition 0 from topic t is empty.\ng,t,0,1200\ng,t,1,15\nother,t,2,9\n",
           ",t,0,1200\n,t,1,15\n",
           "\"t\"\xc2\xa0,0,1200\nt,1,15\n",
           "Plan for \"g\"\ntopic;partition;offset\nt;0;1200\n# 5\" disks\nt;1;15\n",
       }) {
    const auto plan = parse_reset_plan(text);
    ASSERT_TRUE(plan.has_value()) << text << error_text(plan);
    EXPECT_EQ(plan->offsets_of("g"), (Offsets{{{"t", 0}, 1200}, {{"t", 1}, 15}})) << text;
  }
}

TEST(OffsetsCsv, NamesTheLineAndTheCause) {
  for (const auto& [text, error] : ErrorCases{
           {"t,0,1\nt,1,1.000\n", "line 2: the offset '1.000'"},
           {"t;0;1,2E+3\n", "line 1: the offset '1,2E+3'"},
           {"t,0,1\nt,1,1,200\n", "line 2: found 4 fields"},
           {"t,0,1\n*t*,1,1\n", "line 2: the topic '*t*'"},
           {"t,4294967296,1\n", "line 1: the partition"},
           {"\"a\nb\",t,0,1\nt,0\n", "line 3: expected topic,partition,offset"},
           {"t,0,1\n\"t,1,1\n", "line 2: a quoted field"},
           {"t,0,1\n\"g\"x,t,0,1\n\"g\",t,1,1\n", "line 2: a quoted field"},
           {"t,0,1\nt,0,2\n", "line 2: an earlier line sets t-0 to 1"},
           {"team,topic,partition,offset\ng,t,0,1\n", "line 1: the column 'team' is unknown"},
           {"group,partition,offset\ng,0,1\n", "line 1: the header needs"},
           {"# caf\xe9\n#caf\xe9,t,0,1\n", "line 2: not UTF-8"},
           {"t,0,1,replay\n", "line 1: remove the extra field 'replay'"},
       }) {
    EXPECT_THAT(error_text(parse_reset_plan(text)), testing::StartsWith(error));
  }
}

TEST(OffsetsCsv, ExportedNamesAreInertAndRoundTrip) {
  EXPECT_EQ(csv_name("orders"), "orders");
  EXPECT_EQ(csv_name("=1+1"), "'=1+1");
  constexpr std::string_view kAlphabet = "=+-@'\",;|# \t\r\n\x1b\xc2\xa0\\x1a";
  for (unsigned seed = 0; seed < 5000; ++seed) {
    std::minstd_rand random(seed);
    std::string group(random() % 7, ' ');
    for (char& c : group) c = kAlphabet[random() % kAlphabet.size()];
    const std::string field = csv_name(group);
    ASSERT_EQ(escape_text(field, "\n"), field) << seed;
    ASSERT_THAT(field, testing::Not(testing::ContainsRegex("^\"? *[-=+@]"))) << seed;
    const auto plan = parse_reset_plan(field + "," + csv_name("-t") + ",0,5\n");
    ASSERT_TRUE(plan.has_value()) << seed << error_text(plan);
    ASSERT_EQ(plan->offsets_of(group), (Offsets{{{"-t", 0}, 5}})) << seed;
    ASSERT_EQ(plan->offsets_of("other"), Offsets()) << seed;
  }
}

TEST(PartitionsJson, AcceptsQuotedNumbersAndComments) {
  const auto read = parse_partitions(
      "// plan\n"
      R"({"version":"1","partitions":[{"topic":"t","partition":2.0,"offset":"3"}]})",
      /*with_offsets=*/true);
  ASSERT_TRUE(read.has_value()) << error_text(read);
  ASSERT_EQ(read->size(), 1U);
  EXPECT_EQ(read->front().id, (TopicPartition{"t", 2}));
  EXPECT_EQ(read->front().offset, 3);
}

TEST(PartitionsJson, NamesTheLineAndTheCause) {
  const std::string start = "{\"partitions\":[\n{\"topic\":\"t\",\"partition\":0,\"offset\":1},\n";
  for (const auto& [rest, error] : ErrorCases{
           {"]}", "line 3, column 1: syntax error while parsing value - unexpected ']'"},
           {"", "line 3, column 1: syntax error while parsing value - unexpected end of input"},
           {"{'topic':'t'}]}", "line 3, column 2: syntax error while parsing object key"},
           {R"({"topic":"t","partition":1}]})", R"(line 3: the entry has no "offset")"},
           {R"({"topic":"t","partition":4294967297,"offset":1}]})", R"(line 3: "partition" is)"},
           {R"({"topic":"t","partition":1,"offset":1.5}]})", R"(line 3: "offset" is 1.5)"},
           {R"({"topic":"t","partition":1,"offset":18446744073709551615}]})",
            R"(line 3: "offset")"},
           {R"({"topic":"t","partition":1,"offset":1e999}]})", "line 3: a number is too large"},
           {R"({"topic":"a b","partition":1,"offset":1}]})", R"(line 3: "topic" is "a b")"},
           {R"({"offset":1,"offset":2}]})", R"(line 3: "offset" appears twice)"},
           {R"({"topic":"t","partition":0,"offset":2}]})", "line 3: t-0 is listed twice"},
           {std::string(100, '[') + std::string(101, ']') + "}", "line 3: the JSON is nested"},
       }) {
    EXPECT_THAT(error_text(parse_partitions(start + rest, true)), testing::StartsWith(error));
  }
}

TEST(PartitionsJson, ARandomEditIsReadOrNamesALine) {
  constexpr std::string_view kAlphabet = "{}[],:\"\n/*1e-\xff";
  for (unsigned seed = 0; seed < 3000; ++seed) {
    std::minstd_rand random(seed);
    std::string text = R"({"partitions":[{"topic":"t","partition":0,"offset":1}],"version":1})";
    text.replace(random() % text.size(), random() % 3, 1, kAlphabet[random() % kAlphabet.size()]);
    const auto read = parse_partitions(text, true);
    ASSERT_TRUE(read.has_value() || message_of(read.error()).starts_with("line ")) << seed;
  }
}

}  // namespace
}  // namespace barnabas::cli::kafka_tools
