#include "common/escape.h"

#include <gtest/gtest.h>

#include <random>

#include "common/utf8.h"

namespace barnabas {
namespace {

TEST(Escape, LeavesPrintableTextUnchanged) {
  for (const std::string text : {"", "orders-1", R"(a\b "c")", "caf\xc3\xa9 \xf0\x9f\x98\x80"}) {
    EXPECT_EQ(escape_text(text), text);
    EXPECT_EQ(escape_reversibly(text), text);
  }
}

TEST(Escape, EscapesControlsAndInvalidBytes) {
  EXPECT_EQ(escape_text("a\nb\r\t\x1b[0m\x7f"), R"(a\nb\r\t\x1b[0m\x7f)");
  EXPECT_EQ(escape_text("caf\xe9?"), R"(caf\xe9?)");
  EXPECT_EQ(escape_text("\xc2\x9b\xe2\x80\xa8"), R"(\xc2\x9b\xe2\x80\xa8)");
  EXPECT_EQ(escape_text("a\nb\t", "\n"), "a\nb\\t");
  EXPECT_EQ(escape_json_controls("\"\xc2\x9b\x7f\xc3\xa9\"\n"), "\"\\u009b\\u007f\xc3\xa9\"\n");
}

TEST(Escape, QuotesShellWords) {
  EXPECT_EQ(shell_quote("orders.eu-1"), "orders.eu-1");
  EXPECT_EQ(shell_quote(""), "''");
  EXPECT_EQ(shell_quote("it's $(x)"), R"('it'\''s $(x)')");
  EXPECT_EQ(shell_quote("a\n'\\"), R"($'a\n\'\\')");
}

TEST(Escape, RandomTextBecomesPrintableAndRoundTrips) {
  constexpr std::string_view kAlphabet = "\\x5c0an?\n\r\x1b\x80\x9b\xa8\xc2\xe2\xf0\xff";
  for (unsigned seed = 0; seed < 5000; ++seed) {
    std::minstd_rand random(seed);
    std::string text(random() % 12, ' ');
    for (char& c : text) c = kAlphabet[random() % kAlphabet.size()];
    const std::string shown = escape_text(text);
    const std::string stored = escape_reversibly(text);
    ASSERT_EQ(printable_utf8(shown), shown) << seed;
    ASSERT_TRUE(is_safe_text(shown) && is_safe_text(stored)) << seed;
    ASSERT_EQ(unescape_bytes(stored), text) << seed;
  }
}

}  // namespace
}  // namespace barnabas
