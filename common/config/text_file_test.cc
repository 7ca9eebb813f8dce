#include "common/config/text_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace barnabas {
namespace {

std::string text_or_error(std::string_view bytes, Comments comments = {}) {
  const auto text = decode_text(bytes, "f", comments);
  return text.ok() ? *text : std::string(text.status().message());
}

TEST(TextFile, IsUtf8WithOrWithoutAMarkAndWithAnyLineEnds) {
  for (const char* bytes :
       {"\u00e9\n\nb\n", "\ufeff\u00e9\r\n\r\nb\r\n", "\u00e9\r\rb\r", "\u00e9\r\r\n\nb\r"}) {
    EXPECT_EQ(text_or_error(bytes), "\u00e9\n\nb\n");
  }
  EXPECT_EQ(text_or_error("\ufeff"), "");
  EXPECT_THAT(split_lines("a\n\nb\n"), testing::ElementsAre("a", "", "b"));
  EXPECT_THAT(split_lines(""), testing::IsEmpty());
}

TEST(TextFile, AnotherEncodingGetsTheFileTheLineAndTheFix) {
  EXPECT_EQ(text_or_error("a\r\nb\rcaf\xe9\n"), "f, line 3: not UTF-8; save it as UTF-8");
  EXPECT_EQ(text_or_error({"\xff\xfe#\0", 4}, kHashComments),
            "f, line 1: not UTF-8; save it as UTF-8");
  EXPECT_EQ(text_or_error({"k\0=\0", 4}),
            "f, line 1: holds zero bytes, as in UTF-16 or after a crash; save it as UTF-8");
}

TEST(TextFile, ACommentMayHoldAnyBytes) {
  for (const char* bytes : {"// \xe9\n1", "\"a\\\"\" /* \n\xe9 */ 1", "'\"' // it's \xe9"}) {
    EXPECT_EQ(text_or_error(bytes, kSlashComments), bytes);
  }
  for (const char* bytes : {"\n\"http://\xe9\"", "/* \xe9\n */ \xe9", "// \xe9\n\xe9"}) {
    EXPECT_THAT(text_or_error(bytes, kSlashComments), testing::StartsWith("f, line 2: ")) << bytes;
  }
  EXPECT_EQ(text_or_error("#\xe9\na: 1 # \xe9", kHashComments), "#\xe9\na: 1 # \xe9");
  EXPECT_THAT(text_or_error("#\xe9\na#\xe9", kHashComments), testing::StartsWith("f, line 2: "));
}

}  // namespace
}  // namespace barnabas
