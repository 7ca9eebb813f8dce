#include "client/registry/comparison.h"

#include <gtest/gtest.h>

namespace barnabas::client {
namespace {

std::string diff_text(const std::string& before, const std::string& after) {
  std::string out;
  for (const auto& [mark, text] : diff_lines(before, after)) out += mark + text + "|";
  return out;
}

TEST(LineDiff, ShowsChangesWithTheirContext) {
  EXPECT_EQ(diff_text("a\nb\n", "a,\nb\n"), "");
  EXPECT_EQ(diff_text("a\nb\nc\n", "b\nx\nc\nd\n"), "-a| b|+x| c|+d|");
  EXPECT_EQ(diff_text("a\n", "a\na\n"), " a|+a|");
  EXPECT_EQ(diff_text("1\n2\n3\n4\n5\nx\n", "1\n2\n3\n4\n5\ny\n"),
            "@2 unchanged lines| 3| 4| 5|-x|+y|");
}

TEST(LineDiff, HugeChangesAreListedWhole) {
  std::string before, after;
  for (int i = 0; i < 3000; ++i) {
    before += "a\nsame\n";
    after += "same\nb\n";
  }
  EXPECT_EQ(diff_lines(before, after).size(), 12000U);
}

TEST(ReadableText, KeepsNumbersAndPutsAFieldOnALine) {
  EXPECT_EQ(readable_text({.text = R"({"fields":[{"name":"a","default":1.10}],"z":[]})"}),
            "{\n  \"fields\": [\n    {\"name\": \"a\", \"default\": 1.10}\n  ],\n  \"z\": []\n}\n");
}

TEST(CompareVersions, NamesTheVersionsInEachBreak) {
  const auto changes = compare_versions({.version = 1, .text = "\"long\""},
                                        {.version = 2, .text = "\"int\""}, nullptr);
  ASSERT_EQ(changes.value().breaks.size(), 1U);
  const SchemaBreak& found = changes.value().breaks[0];
  EXPECT_TRUE(found.is_backward);
  EXPECT_EQ(found.heading(), "version 2 cannot read all records written with version 1");
  EXPECT_NE(found.detail.explanation.find("version 2"), std::string::npos);
}

TEST(CompareVersions, AnotherTypeBreaksBothDirections) {
  const auto changes = compare_versions({.version = 1, .text = "\"long\""},
                                        {.type = schema::SchemaType::kJson, .text = "{}"}, nullptr);
  ASSERT_EQ(changes.value().breaks.size(), 2U);
  EXPECT_EQ(changes.value().breaks[0].detail.explanation,
            "the new schema is JSON, but version 1 is AVRO");
}

}  // namespace
}  // namespace barnabas::client
