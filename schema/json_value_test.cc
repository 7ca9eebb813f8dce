#include "schema/json_value.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

#include "schema/limits.h"

namespace barnabas::schema {
namespace {

using testing::HasSubstr;

std::string reprinted(std::string_view text) {
  const absl::StatusOr<JsonValue> value = parse_json(text);
  return value.ok() ? print_json(*value) : std::string(value.status().message());
}

TEST(JsonValue, KeepsKeyOrderAndNumberSpelling) {
  EXPECT_EQ(reprinted(R"({ "b": 1.10, "a": [1E2, -0, 123456789012345678901234, null, true] })"),
            R"({"b":1.10,"a":[1E2,-0,123456789012345678901234,null,true]})");
}

TEST(JsonValue, ARepeatedKeyKeepsItsFirstPlaceAndLastValue) {
  EXPECT_EQ(reprinted(R"({"a":1,"b":2,"a":3,"c":4})"), R"({"a":3,"b":2,"c":4})");
}

TEST(JsonValue, EscapesOnlyWhatJsonRequires) {
  EXPECT_EQ(reprinted(R"("\u00e9\/\"\u001f\n\u0000")"), R"("é/\"\u001F\n\u0000")");
}

TEST(JsonValue, AnEscapeCanStandAtAnyPlaceOfALongString) {
  for (size_t before = 0; before < 600; ++before) {
    const std::string text = '"' + std::string(before, 'x') + R"(\\\u001F\u0001")";
    EXPECT_EQ(reprinted(text), text);
  }
}

TEST(JsonValue, AnErrorHasItsPosition) {
  EXPECT_THAT(reprinted("{\n  \"a\": }"), HasSubstr("line 2, column 8: unexpected '}'"));
  EXPECT_THAT(reprinted(std::string_view("1\0x", 3)), HasSubstr("line 1, column 2"));
  EXPECT_THAT(reprinted(""), HasSubstr("line 1, column 1"));
  EXPECT_LT(reprinted("\"" + std::string(100'000, 'x')).size(), 300u);
}

TEST(JsonValue, NestingIsLimited) {
  const auto nested = [](size_t depth) {
    return std::string(depth, '[') + std::string(depth, ']');
  };
  EXPECT_TRUE(parse_json(nested(kMaxDepth)).ok());
  EXPECT_TRUE(absl::IsResourceExhausted(parse_json(nested(kMaxDepth + 1)).status()));
}

TEST(JsonValue, AnIntegerHasNoFractionAndFits) {
  EXPECT_EQ(parse_json("-9223372036854775808")->integer(), INT64_MIN);
  for (const char* text : {"9223372036854775808", "1.0", "1e2", "\"1\""}) {
    EXPECT_EQ(parse_json(text)->integer(), std::nullopt) << text;
  }
}

TEST(JsonValue, SortsKeysAtEveryLevel) {
  JsonValue value = *parse_json(R"({"b":[{"z":1,"y":2}],"a":{"d":1,"c":2}})");
  sort_keys(value);
  EXPECT_EQ(print_json(value), R"({"a":{"c":2,"d":1},"b":[{"y":2,"z":1}]})");
}

TEST(JsonValue, PrintedTextOfAnyAcceptedMutationIsStable) {
  const std::string sound = R"({"a":[1,2.50,{"b":"x\ty"}],"c":null,"d":{"e":-3e1,"b":false}})";
  int accepted = 0;
  for (uint32_t seed = 0; seed < 3000; ++seed) {
    std::mt19937 random(seed);
    std::string text = sound;
    text[random() % text.size()] = sound[random() % sound.size()];
    const absl::StatusOr<JsonValue> value = parse_json(text);
    if (!value.ok()) continue;
    ++accepted;
    ASSERT_EQ(reprinted(print_json(*value)), print_json(*value)) << "seed " << seed;
  }
  EXPECT_GT(accepted, 100);
}

TEST(StepBudget, StaysSpent) {
  StepBudget budget(3);
  EXPECT_TRUE(budget.take(2));
  EXPECT_FALSE(budget.take(2));
  EXPECT_FALSE(budget.take(1));
}

}  // namespace
}  // namespace barnabas::schema
