#include "schema/formats/formats.h"

#include <gtest/gtest.h>

namespace barnabas::schema {
namespace {

TEST(Formats, EachTypeHasOneName) {
  for (const SchemaType type : kSchemaTypes) EXPECT_EQ(type_named(type_name(type)), type);
  EXPECT_EQ(type_named("XML"), std::nullopt);
}

TEST(Formats, EachTypeIsParsedAlsoFromItsSerializedText) {
  const std::pair<const char*, const char*> examples[] = {
      {"AVRO", R"({"type": "int"})"},
      {"JSON", R"({"type": "integer"})"},
      {"PROTOBUF", "syntax = \"proto3\"; message M { int32 a = 1; }"}};
  for (const auto& [name, text] : examples) {
    const SchemaType type = *type_named(name);
    const auto parsed = parse_schema(type, text, {}, Strictness::kNew);
    ASSERT_TRUE(parsed.ok()) << parsed.status();
    EXPECT_EQ((*parsed)->type(), type);
    const std::string serialized = serialized_text(**parsed);
    EXPECT_EQ(serialized == (*parsed)->text(), type != SchemaType::kProtobuf);
    const auto again = parse_schema(type, serialized, {}, Strictness::kNew);
    ASSERT_TRUE(again.ok()) << again.status();
    EXPECT_EQ((*again)->text(), (*parsed)->text());
  }
}

TEST(Formats, AvroBytesAloneHaveNoLength) {
  const SchemaPtr bytes = *parse_schema(SchemaType::kAvro, R"("bytes")", {}, Strictness::kNew);
  for (const std::string& payload : {std::string(), std::string("hello"), std::string(200, 'x')}) {
    EXPECT_TRUE(bytes->validate(payload).ok());
    EXPECT_EQ(bytes->to_json(payload).value(), '"' + payload + '"');
    EXPECT_EQ(bytes->from_json('"' + payload + '"', "").value(), payload);
  }
}

TEST(Formats, ALongJsonRecordIsPrintedLikeAShortOne) {
  const SchemaPtr any = *parse_schema(SchemaType::kJson, "{}", {}, Strictness::kNew);
  const std::string padding(1 << 20, '\n');
  const std::string record = R"( {"a \" [": [1.10, "\\"], "b": null})";
  EXPECT_EQ(any->to_json(record + padding).value(), any->to_json(record).value());
  for (const std::string& bad : {std::string("[1,"), std::string("1\0x", 3),
                                 std::string(200, '[') + std::string(200, ']')}) {
    EXPECT_FALSE(any->to_json(bad + padding).ok()) << bad;
  }
}

TEST(Formats, TheStepsOfOneJsonRecordHaveALimitWhateverItsSize) {
  std::string text = R"({"items":{"allOf":[{})", record = "[1";
  for (int i = 0; i < 40; ++i) text += R"(,{"minimum":0})";
  for (int i = 0; i < 500'000; ++i) record += ",1  ";
  const SchemaPtr costly = *parse_schema(SchemaType::kJson, text + "]}}", {}, Strictness::kNew);
  EXPECT_TRUE(absl::IsResourceExhausted(costly->validate(record + "]")));
}

}  // namespace
}  // namespace barnabas::schema
