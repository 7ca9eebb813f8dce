#include "cli/framework/text_input.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>
#include <sstream>

#include "cli/framework/shell_line.h"

namespace barnabas::cli {
namespace {

using LineList = std::vector<std::string>;

LineList lines_in(const std::string& bytes, LineReader::Mode mode = LineReader::Mode::kText) {
  std::istringstream in(bytes);
  LineReader reader(in, mode);
  LineList lines;
  for (std::string line; reader.next(line);) lines.push_back(line);
  if (!reader.status().ok()) lines.emplace_back(reader.status().message());
  return lines;
}

TEST(LineReader, GivesTheSameLinesForEachLineEnding) {
  for (const char* text : {"a\n\nb\n", "a\r\n\r\nb\r\n", "a\r\rb\r", "a\n\r\nb",
                           "\xef\xbb\xbf"
                           "a\n\nb"}) {
    EXPECT_EQ(lines_in(text), (LineList{"a", "", "b"}));
  }
  EXPECT_EQ(lines_in("a\rb\n"), LineList{"a\rb"});
  EXPECT_EQ(lines_in("\xef\xbb\xbf"), LineList{});
}

TEST(LineReader, DecodesNothing) {
  const std::string utf16("\xff\xfek\0", 4);
  EXPECT_EQ(lines_in(utf16 + "\ncaf\xe9\n"), (LineList{utf16, "caf\xe9"}));
}

TEST(LineReader, KeepsBytesThatOnlyResembleAMark) {
  EXPECT_EQ(lines_in("\xef\xbb!\n\xff"), (LineList{"\xef\xbb!", "\xff"}));
  EXPECT_EQ(lines_in("\xff"), LineList{"\xff"});
}

TEST(LineReader, ExactModeLosesNoByteOfRandomInput) {
  constexpr std::string_view kAlphabet("\0\n\ra\xd8\xef\xbb\xbf\xfe\xff", 10);
  for (unsigned seed = 0; seed < 3000; ++seed) {
    std::minstd_rand random(seed);
    std::string bytes(random() % 10, ' ');
    for (char& c : bytes) c = kAlphabet[random() % kAlphabet.size()];
    std::string joined;
    for (const std::string& line : lines_in(bytes + "\n", LineReader::Mode::kExact)) {
      joined += line + "\n";
    }
    ASSERT_EQ(joined, bytes + "\n") << seed;
  }
}

TEST(ShellLine, RemovesQuotesAndExpandsNothing) {
  EXPECT_EQ(split_shell_line(R"(b  'x y' a\ b "$\$\n" '' )").words,
            (LineList{"b", "x y", "a b", R"($$\n)", "", ""}));
  EXPECT_EQ(split_shell_line("b \"my g").open_quote, '"');
}

TEST(ShellLine, AContinuationReadsBackAsTheName) {
  constexpr std::string_view kAlphabet = "a $`\\\"'!*;(";
  for (unsigned seed = 0; seed < 3000; ++seed) {
    std::minstd_rand random(seed);
    std::string rest(1 + random() % 6, ' ');
    for (char& c : rest) c = kAlphabet[random() % kAlphabet.size()];
    for (const std::string typed : {"x", "'x", "\"x", "x\\"}) {
      const auto quoted = quote_continuation(split_shell_line(typed), rest);
      ASSERT_TRUE(quoted.has_value() || typed != "x") << seed;
      if (!quoted.has_value()) continue;
      ASSERT_EQ(split_shell_line(typed + *quoted).words, LineList{"x" + rest}) << seed;
    }
  }
}

}  // namespace
}  // namespace barnabas::cli
