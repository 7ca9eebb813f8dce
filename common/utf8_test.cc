#include "common/utf8.h"

#include <gtest/gtest.h>

namespace barnabas {
namespace {

TEST(Utf8, IsCutBetweenCharacters) {
  EXPECT_EQ(cut_utf8("caf\xc3\xa9", 9), "caf\xc3\xa9");
  EXPECT_EQ(cut_utf8("caf\xc3\xa9", 4), "caf");
  EXPECT_EQ(cut_utf8("\xf0\x9f\x98\x80", 3), "");
}

TEST(Utf8, WhatIsNoneBecomesQuestionMarks) {
  for (const char* good : {"", "board", "caf\xc3\xa9", "\xe2\x82\xac", "\xf0\x9f\x98\x80"}) {
    EXPECT_EQ(readable_utf8(good), good);
  }
  EXPECT_EQ(readable_utf8("caf\xe9!"), "caf?!");
  EXPECT_EQ(readable_utf8("\xc3"), "?") << "torn";
  EXPECT_EQ(readable_utf8("\xc0\xaf"), "??") << "longer than need be";
  EXPECT_EQ(readable_utf8("\xed\xa0\x80"), "???") << "half of a pair";
  EXPECT_EQ(readable_utf8("\xf4\x90\x80\x80"), "????") << "beyond the last one";
}

TEST(Utf8, WhatATerminalWouldObeyBecomesQuestionMarks) {
  EXPECT_EQ(printable_utf8("caf\xc3\xa9 \x1b[2J\x7f\xc2\x9b!\xff"),
            "caf\xc3\xa9 ?[2J?"
            "?!?");
  EXPECT_EQ(printable_utf8("a\nb\tc", "\n"), "a\nb?c");
}

TEST(Utf8, DecodesExactlyTheEncodingsOfScalarValues) {
  for (char32_t code = 0; code < 0x140000; code += code < 0x11000 ? 1 : 257) {
    std::string text;
    append_utf8(text, code);
    const bool is_scalar = code < 0xD800 || (code > 0xDFFF && code <= 0x10FFFF);
    const CodePoint point = first_code_point(text + "x");
    ASSERT_EQ(point.valid, is_scalar) << uint32_t{code};
    ASSERT_EQ(uint32_t{point.value}, uint32_t{is_scalar ? code : kReplacementCharacter});
    ASSERT_EQ(point.size, is_scalar ? text.size() : 1) << uint32_t{code};
    ASSERT_EQ(is_utf8(text.substr(0, text.size() - 1)), code < 0x80) << uint32_t{code};
  }
}

TEST(Utf8, ItsLengthInJavaIsThatOfUtf16) {
  EXPECT_EQ(utf16_length(""), 0U);
  EXPECT_EQ(utf16_length("caf\xc3\xa9"), 4U);
  EXPECT_EQ(utf16_length("\xe2\x82\xac\xf0\x9f\x98\x80"), 3U);
  EXPECT_EQ(utf16_length("\xff\xc3"), 2U) << "a replacement character for each byte";
}

}  // namespace
}  // namespace barnabas
