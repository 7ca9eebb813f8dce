#include <absl/strings/str_cat.h>
#include <gtest/gtest.h>

#include "common/hex.h"
#include "schema/protobuf/test_schemas.h"

namespace barnabas::schema::protobuf {
namespace {

std::string in_2023(const std::string& body) { return "edition = \"2023\";\n" + body; }

// The bytes of `json` in the first message, which are the same in each form of the schema.
void expect_encoding(const std::string& body, const std::string& json, const std::string& hex) {
  const SchemaPtr original = parsed(in_2023(body));
  for (const std::string& text :
       {original->text(), original->normalized_text(), serialized_descriptor(*original)}) {
    const SchemaPtr schema = parsed(text);
    EXPECT_EQ(schema->from_json(json, "").value(), hex_to_bytes("00" + hex)) << text;
    EXPECT_EQ(schema->to_json(hex_to_bytes("00" + hex)).value(), json) << text;
  }
}

TEST(ProtobufEditions, PrintsItsOwnSyntax) {
  const std::string text = in_2023(R"(
import "google/protobuf/java_features.proto";

option features.field_presence = IMPLICIT;
option features.(pb.java).utf8_validation = VERIFY;

message reserved {
  reserved 4 to max;
  reserved old;

  int32 a = 1 [features.field_presence = EXPLICIT];

  oneof o {
    reserved b = 2;
  }
}
)");
  EXPECT_EQ(parsed(text)->text(), text);
  EXPECT_THAT(parsed(serialized_descriptor(*parsed(text)))->text(),
              testing::HasSubstr("option features.(pb.java) = {\n  utf8_validation: VERIFY\n};"));
}

TEST(ProtobufEditions, FeaturesDecideTheEncoding) {
  expect_encoding("message M { int32 a = 1; repeated int32 b = 2; }", R"({"a":0,"b":[1,2]})",
                  "080012020102");
  expect_encoding(
      "option features = { repeated_field_encoding: EXPANDED };"
      "message M { repeated int32 a = 1;"
      "repeated int32 b = 2 [features.repeated_field_encoding = PACKED]; }",
      R"({"a":[1,2],"b":[3]})", "08010802120103");
  expect_encoding(
      "option features.message_encoding = DELIMITED; message M { M the_next = 1;"
      "map<int32, M> m = 2; M plain = 3 [features.message_encoding = LENGTH_PREFIXED]; }",
      R"({"theNext":{},"m":{"1":{}},"plain":{}})", "0b0c1204080112001a00");
  expect_encoding(
      "message M { string a = 1 [features.utf8_validation = NONE];"
      "map<int32, string> m = 2 [features.utf8_validation = NONE]; }",
      R"({"a":{"@bytes":"/w=="},"m":{"1":{"@bytes":"/w=="}}})", "0a01ff120508011201ff");
  const SchemaPtr implicit =
      parsed(in_2023("option features.field_presence = IMPLICIT; message M { int32 a = 1; }"));
  EXPECT_EQ(implicit->from_json(R"({"a":0})", "").value(), hex_to_bytes("00"));
  EXPECT_EQ(implicit->to_json(hex_to_bytes("000800")).value(), "{}");
}

TEST(ProtobufEditions, FeaturesDecideWhatIsValid) {
  const SchemaPtr schema = parsed(in_2023(R"(
    message M { C c = 1 [features.field_presence = LEGACY_REQUIRED]; string s = 2; O o = 3;
                repeated C list = 4; map<int32, C> m = 5; }
    enum C { option features.enum_type = CLOSED; C0 = 0; } enum O { O0 = 0; })"));
  EXPECT_THAT(schema->validate(hex_to_bytes("00")), IsInvalid("M.c: the required field"));
  EXPECT_THAT(schema->validate(hex_to_bytes("000807")), IsInvalid("M.c: the required field"));
  EXPECT_THAT(schema->validate(hex_to_bytes("0008001201ff")), IsInvalid("M.s: the string is not"));
  EXPECT_EQ(schema->to_json(hex_to_bytes("00080008071807220207002a021007")).value(),
            R"({"c":"C0","o":7,"list":["C0"]})");
  EXPECT_THAT(schema->from_json(R"({"c":0,"list":[7]})", "").status(),
              IsInvalid("M.list[0]: expected C"));
}

TEST(ProtobufEditions, OnlyAStoredSchemaMayBreakItsRules) {
  const auto field = [](const char* text) {
    return in_2023(absl::StrCat("message M { ", text,
                                " } enum C { option features.enum_type = CLOSED; A = 1; }"));
  };
  const std::pair<std::string, const char*> cases[] = {
      {field("optional int32 a = 1;"), "line 2, column 28: the field \"a\" cannot be optional"},
      {field("group G = 1 {}"), "cannot be a group"},
      {field("repeated int32 a = 1 [packed = true];"), "the option packed"},
      {field("repeated int32 a = 1 [features.field_presence = EXPLICIT];"),
       "cannot set its presence"},
      {field("M a = 1 [features.field_presence = IMPLICIT];"), "it is a message"},
      {field("C a = 1 [features.field_presence = IMPLICIT];"), "a closed enum"},
      {field("int32 a = 1 [features.field_presence = IMPLICIT, default = 1];"), "a default"},
      {field("repeated M a = 1 [features.repeated_field_encoding = PACKED];"),
       "not a repeated number"},
      {field("bytes a = 1 [features.utf8_validation = NONE];"), "not a string"},
      {field("int32 a = 1 [features.message_encoding = DELIMITED];"), "not a message"},
      {field("int32 a = 1 [features.field_presence = IMPLICT];"), "lacks the feature"},
      {field("option features.field_presence = IMPLICIT;"), "this kind of element"},
      {field("int32 a_b = 1; int32 aB = 2;"), "the JSON name \"aB\""},
      {in_2023("option features.field_presence = LEGACY_REQUIRED;"), "all fields required"},
      {in_2023("enum E { A = 1; }"), "must start with 0"},
      {proto3("option features.enum_type = CLOSED;"), "need an edition"},
  };
  for (const auto& [text, error] : cases) {
    EXPECT_THAT(parse_protobuf(text, {}, Strictness::kNew).status(), IsInvalid(error)) << text;
    EXPECT_NE(serialized_descriptor(*parsed(text, {}, Strictness::kStored)), "");
  }
  parsed(
      field("option features.json_format = LEGACY_BEST_EFFORT; message N { int32 a_b = 1; int32 aB "
            "= 2; }"));
  EXPECT_THAT(parse_protobuf(field("reserved 'a';"), {}, Strictness::kNew).status(),
              IsInvalid("no quotes"));
}

TEST(ProtobufEditions, AFeatureCanBreakReaders) {
  const auto kinds = [](const std::string& writer, const std::string& reader) {
    const std::string body =
        "message M { M m = 1; string s = 2; E e = 3; repeated int32 n = 4; } enum E { Z = 0; }";
    const std::vector<Break> breaks =
        parsed(reader + body)->breaks_reading(*parsed(writer + body)).value();
    return breaks.empty() ? "" : breaks[0].kind;
  };
  const auto with = [](const char* feature) {
    return in_2023(absl::StrCat("option features.", feature, ";"));
  };
  for (const std::string& other : {proto3(""), with("field_presence = IMPLICIT"),
                                   with("repeated_field_encoding = EXPANDED")}) {
    EXPECT_EQ(kinds(in_2023(""), other) + kinds(other, in_2023("")), "");
  }
  EXPECT_EQ(kinds(in_2023(""), with("message_encoding = DELIMITED")), "FIELD_KIND_CHANGED");
  EXPECT_EQ(kinds(in_2023(""), with("enum_type = CLOSED")), "ENUM_CLOSED");
  EXPECT_EQ(kinds(with("enum_type = CLOSED"), with("utf8_validation = NONE")), "");
  EXPECT_EQ(kinds(with("utf8_validation = NONE"), in_2023("")), "FIELD_UTF8_VALIDATION_ADDED");

  const SchemaPtr old =
      parsed(proto2("message M { required string s = 1; optional group G = 2 {} }"));
  const SchemaPtr migrated = parsed(in_2023(R"(option features.utf8_validation = NONE; message M {
    string s = 1 [features.field_presence = LEGACY_REQUIRED]; message G {}
    G g = 2 [features.message_encoding = DELIMITED]; })"));
  EXPECT_THAT(migrated->breaks_reading(*old).value(), testing::IsEmpty());
  EXPECT_THAT(old->breaks_reading(*migrated).value(), testing::IsEmpty());
}

}  // namespace
}  // namespace barnabas::schema::protobuf
