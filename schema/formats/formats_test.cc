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

}  // namespace
}  // namespace barnabas::schema
