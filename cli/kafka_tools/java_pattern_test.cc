#include "cli/kafka_tools/framework/java_pattern.h"

#include <gtest/gtest.h>

#include <array>
#include <random>

namespace barnabas::cli::kafka_tools {
namespace {

TEST(JavaPattern, MatchesTheWholeTextAsJavaDoes) {
  const std::array<const char*, 3> cases[] = {
      // pattern, match, no match
      {"x-\\d+", "x-22", "x-d"},
      {"(?P<n>a)", "a", "n"},
      {"a|ab", "ab", "abc"},
      {"(?!__).*(?<!-dlq)", "a", "a-dlq"},
      {"[a-z&&[^aeiou]]+", "xyz", "xa"},
      {"[^a[0-9]]", "b", "5"},
      {"[[:digit:]]", "d", "1"},
      {"[\\w-.]+", "a-b.c", "a b"},
      {"\\Qa.b\\E+", "a.bb", "axb"},
      {"(?iu)\\u0041\\0102", "ab", "a"},
      {"\\p{Alpha}\\P{Digit}\\p{IsLetter}\\p{javaLowerCase}", "a-éz", "é-éz"},
      {"(?<n>.)\\k<n>\\1", "aaa", "aab"},
      {"a++b?|(?x) c # [", "c", " c"}};
  for (const auto& [text, yes, no] : cases) {
    const auto pattern = JavaPattern::compile(text);
    ASSERT_TRUE(pattern.has_value()) << error_text(pattern);
    EXPECT_TRUE(pattern->matches(yes)) << text;
    EXPECT_FALSE(pattern->matches(no)) << text;
  }
}

TEST(JavaPattern, RejectsWhatJavaRejects) {
  for (const char* text : {"*", "(", "[a", "[]", "a{", "\\", "\\y", "(?|a)", "(*UTF)", "[z-a]"}) {
    EXPECT_FALSE(JavaPattern::compile(text).has_value()) << text;
  }
  EXPECT_FALSE(JavaPattern::compile(std::string(100'000, '[')).has_value());
}

TEST(JavaPattern, QuotedTextMatchesItselfAndSplits) {
  const std::string signs = "ab[]^&-\\(){}?*+|.$1,p";
  std::mt19937 random(1);
  for (int i = 0; i < 2000; ++i) {
    std::string text(1 + random() % 8, ' ');
    for (char& c : text) c = signs[random() % signs.size()];
    const Result<void> raw = without_value(JavaPattern::compile(text));
    ASSERT_TRUE(raw.has_value() || message_of(raw.error()).starts_with(text));
    const auto quoted = JavaPattern::compile("\\Q" + text + "\\E");
    ASSERT_TRUE(quoted.has_value() && quoted->matches(text)) << text;
    ASSERT_EQ(*quoted->split("x" + text + "y"), (std::vector<std::string>{"x", "y"}));
  }
}

}  // namespace

}  // namespace barnabas::cli::kafka_tools
