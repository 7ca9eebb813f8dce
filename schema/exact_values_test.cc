#include "schema/exact_values.h"

#include <absl/strings/str_format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <bit>
#include <cmath>

#include "common/random.h"

namespace barnabas::schema {
namespace {

TEST(ExactValues, AnIntegerHasSeveralSpellings) {
  for (const char* text : {"100", "+100", "100.000", "1e2", "0100.", ".1E+3", "1000e-1"}) {
    EXPECT_EQ(exact_integer<int32_t>(text), 100) << text;
  }
  EXPECT_EQ(exact_integer<int64_t>("9007199254740993.0"), 9007199254740993);
  for (const char* text :
       {"", ".", "1e", " 1", "1,0", "0x1", "1.0000000000000000001", "1e19", "1e99999999999"}) {
    EXPECT_EQ(exact_integer<int64_t>(text), std::nullopt) << text;
  }
}

TEST(ExactValues, AFloatRoundsFractionsButNotIntegers) {
  for (const char* text :
       {"0.1", "0.10000000149011612", "16777216", "-0", "1e-45", "3.4028235e38", "6.0837066E25",
        "0.3333333333333333", "52.5200066", "1234567.89", "6.02214076e23"}) {
    EXPECT_TRUE(checked_float<float>(text).ok()) << text;
  }
  for (const char* text : {"16777217", "16777217.0", "1e39", "1e-50"}) {
    EXPECT_FALSE(checked_float<float>(text).ok()) << text;
  }
  EXPECT_THAT(checked_float<double>("9007199254740993").status().ToString(),
              testing::HasSubstr("the nearest is 9007199254740992"));
  EXPECT_EQ(checked_float<double>("1700000000.123456789").value(), 1700000000.123456789);
  EXPECT_TRUE(survives_as_double("12.10"));
  EXPECT_FALSE(survives_as_double("1700000000.123456789"));
  EXPECT_TRUE(is_representable<float>("0.5"));
  EXPECT_FALSE(is_representable<double>("0.1"));
}

TEST(ExactValues, APrintedFloatIsReadBack) {
  const auto random = seeded_random(1);
  for (int round = 0; round < 3000; ++round) {
    const auto wide = std::bit_cast<double>(random->next());
    const auto narrow = std::bit_cast<float>(static_cast<uint32_t>(random->next()));
    if (!std::isfinite(wide) || !std::isfinite(narrow)) continue;
    const int digits = 17 + static_cast<int>(random->below(10));
    ASSERT_EQ(checked_float<double>(absl::StrFormat("%.*g", digits, wide)).value(), wide);
    ASSERT_EQ(checked_float<float>(absl::StrFormat("%.*g", digits - 8, narrow)).value(), narrow);
  }
}

TEST(ExactValues, ATimeIsNeverMoved) {
  const auto is_read = [](const std::string& text) {
    return exact_time(absl::RFC3339_full, text).has_value();
  };
  EXPECT_TRUE(is_read("2016-12-31T23:59:59.999999999000+01:00"));
  EXPECT_FALSE(is_read("2016-12-31T23:59:60Z"));
  EXPECT_FALSE(is_read("2016-12-31T23:59:59.0000000001Z"));
  EXPECT_FALSE(is_read("2023-02-29T00:00:00Z"));
  EXPECT_FALSE(is_read(std::string("2023-02-28T00:00:00Z\0+1", 23)));
}

}  // namespace
}  // namespace barnabas::schema
