#include "common/config/java_text.h"

#include <absl/strings/str_format.h>
#include <gtest/gtest.h>

#include <random>

#include "common/config/properties.h"

namespace barnabas {
namespace {

TEST(JavaText, AnEscapedBackslashStartsNoSurrogatePair) {
  EXPECT_EQ(Properties::parse("c=\\\\ud83d\\\\udcb0\n", "file")->find("c")->value,
            "\\ud83d\\udcb0");
}

TEST(JavaText, AnEscapedSurrogatePairIsOneCharacter) {
  std::minstd_rand random(1);
  for (int round = 0; round < 1000; ++round) {
    const auto above = static_cast<uint32_t>(random() % 0x100000);
    const std::string text =
        absl::StrFormat("a=\\u%x\\u%X\n", 0xd800 + above / 1024, 0xdc00 + above % 1024);
    std::string expected;
    append_utf8(expected, 0x10000 + above);
    ASSERT_EQ(Properties::parse(text, "file")->find("a")->value, expected) << text;
    const std::string cut = text.substr(0, random() % (text.size() - 1));
    ASSERT_EQ(join_escaped_surrogates(cut), cut);
  }
}

}  // namespace
}  // namespace barnabas
