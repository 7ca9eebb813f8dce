#include "common/config/java_text.h"

#include <absl/strings/str_cat.h>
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

TEST(Durations, AreTheSumOfTheirSignedParts) {
  std::mt19937 random(1);
  std::uniform_int_distribution<int64_t> part(-1'000'000, 1'000'000);
  for (int round = 0; round < 1000; ++round) {
    const int64_t days = part(random), minutes = part(random), seconds = std::abs(part(random));
    const std::string text = absl::StrCat("p", days, "Dt", minutes, "m+", seconds, ",250000s");
    const int64_t ms = ((days * 1440 + minutes) * 60 + seconds) * 1000 + 250;
    ASSERT_EQ(parse_iso_duration(text)->count(), ms) << text;
    ASSERT_EQ(parse_iso_duration("-" + text)->count(), -ms) << text;
  }
}

TEST(Durations, AreTakenInJavasForm) {
  EXPECT_EQ(parse_iso_duration("P1DT2H3M4.5S")->count(), ((26 * 60 + 3) * 60 + 4) * 1000 + 500);
  EXPECT_EQ(parse_iso_duration("PT0S")->count(), 0);
  EXPECT_EQ(parse_iso_duration("P7D")->count(), 7 * 24 * 3600 * 1000);
  for (const char* wrong : {"", "P", "PT", "1h", "P1H", "P1DT"}) {
    EXPECT_FALSE(parse_iso_duration(wrong).ok()) << wrong;
  }
}

}  // namespace
}  // namespace barnabas
