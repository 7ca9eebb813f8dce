#include "cli/framework/text_input.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>
#include <sstream>

#include "cli/framework/shell_line.h"
#include "common/utf8.h"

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

template <class Char>
std::string encoded(std::basic_string_view<Char> text, bool big_endian) {
  std::string bytes;
  for (const uint32_t unit : text) {
    for (size_t i = 0; i < sizeof(Char); ++i) {
      bytes += static_cast<char>(unit >> (8 * (big_endian ? sizeof(Char) - 1 - i : i)));
    }
  }
  return bytes;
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

TEST(LineReader, DecodesUtf16AndUtf32) {
  // U+4E00 after the mark looks like the start of UTF-32's mark. U+010A contains the byte of LF.
  const LineList expected = {"\u4e00\u010a", "\U0001f600\u00e9"};
  for (const bool big : {false, true}) {
    EXPECT_EQ(lines_in(encoded<char16_t>(u"\ufeff\u4e00\u010a\r\n\U0001f600\u00e9", big)),
              expected);
    EXPECT_EQ(lines_in(encoded<char32_t>(U"\ufeff\u4e00\u010a\n\U0001f600\u00e9\n", big)),
              expected);
    EXPECT_EQ(*decode_text(encoded<char16_t>(u"a\r\nb", big)), "a\nb\n");
  }
  EXPECT_THAT(lines_in(encoded<char16_t>(u"\ufeffa\n", false) + "b"),
              testing::ElementsAre("a", testing::StartsWith("line 2: ")));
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
    const auto text = decode_text("\xff\xfe" + bytes);
    ASSERT_TRUE(!text.ok() || is_utf8(*text)) << seed;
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
