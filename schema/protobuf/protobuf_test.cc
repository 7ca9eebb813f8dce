#include "schema/protobuf/protobuf.h"

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include "schema/limits.h"
#include "schema/protobuf/test_schemas.h"

namespace barnabas::schema::protobuf {
namespace {

using ::google::protobuf::FileDescriptorProto;
using ::testing::HasSubstr;

absl::Status parse_status(const std::string& text, const std::vector<Reference>& references = {}) {
  return parse_protobuf(text, references, Strictness::kNew).status();
}

std::string upload(const std::string& text_format) {
  FileDescriptorProto file;
  CHECK(google::protobuf::TextFormat::ParseFromString("name: 'a.proto' " + text_format, &file));
  return absl::Base64Escape(file.SerializeAsString());
}

FileDescriptorProto descriptor_of(const SchemaPtr& schema) {
  std::string bytes;
  FileDescriptorProto file;
  CHECK(absl::Base64Unescape(serialized_descriptor(*schema), &bytes) &&
        file.ParseFromString(bytes));
  return file;
}

TEST(ProtobufText, HasConfluentsLayout) {
  const SchemaPtr schema = parsed(proto3(R"(
    option java_package="a.b"; import "confluent/meta.proto"; package shop;  // gone
    enum Side { NONE=0; reserved 5 to max; UP=1 [deprecated=true]; }
    service Till { rpc Pay(Order) returns (stream Order); }
    message Order {
      oneof payment { string card=3; } /* gone */ map<string,Line> lines=2; reserved 7 to 9;
      optional int64 id=1 [json_name='ID', (confluent.field_meta)={tags:"a" tags:"b\n"}];
      message Line {}
    })"));
  EXPECT_EQ(schema->text(), R"(syntax = "proto3";
package shop;

import "confluent/meta.proto";

option java_package = "a.b";

message Order {
  reserved 7 to 9;

  map<string, Line> lines = 2;
  optional int64 id = 1 [
    (confluent.field_meta) = {
      tags: [
        "a",
        "b\n"
      ]
    },
    json_name = "ID"
  ];

  oneof payment {
    string card = 3;
  }

  message Line {}
}
enum Side {
  reserved 5 to max;
  NONE = 0;
  UP = 1 [deprecated = true];
}

service Till {
  rpc Pay (Order) returns (stream Order);
}
)");
}

TEST(ProtobufText, KeepsAMessageBeforeAMapEntry) {
  const SchemaPtr schema =
      parsed(proto3("message A { message B {} map<int32, B> m = 1; message C {} }"));
  for (const SchemaPtr& form : {schema, parsed(schema->normalized_text())}) {
    const auto nested = descriptor_of(form).message_type(0).nested_type();
    EXPECT_EQ(nested[0].name() + nested[1].name() + nested[2].name(), "BMEntryC");
  }
}

TEST(ProtobufText, IsAlwaysUtf8) {
  const std::string text = "message A { optional E e = 1 [default = '\xFF']; }";
  EXPECT_THAT(parsed(text, {}, Strictness::kStored)->text(), HasSubstr("[default = '?']"));
}

TEST(ProtobufText, NormalizingSortsQualifiesAndFolds) {
  const SchemaPtr schema = parsed(proto3(R"(package p; message A {
    repeated MEntry m = 2; A a = 1 [lazy = true, deprecated = true, json_name = "a"];
    message MEntry { option map_entry = true; string key = 1; A value = 2; } })"));
  EXPECT_EQ(schema->normalized_text(), proto3(R"(package p;

message A {
  .p.A a = 1 [
    deprecated = true,
    lazy = true
  ];
  map<string, .p.A> m = 2;
}
)"));
}

TEST(ProtobufText, NormalizingKeepsTheDefaultOfAnEnum) {
  EXPECT_EQ(parsed("enum E { B = 2; C = 3; A = 1; }")->normalized_text(),
            proto2("\nenum E {\n  B = 2;\n  A = 1;\n  C = 3;\n}\n"));
}

TEST(ProtobufParse, AcceptsWhatOnlyProtocRefuses) {
  const SchemaPtr schema = parsed(proto3(R"(option (nowhere) = 1; message A {
    string foo_bar = 1 [debug_redact = true, (no.such).x = {a: 1}]; string fooBar = 2; })"));
  const auto options = descriptor_of(schema).message_type(0).field(0).options();
  EXPECT_EQ(options.SerializeAsString(), "\x80\x01\x01");
  EXPECT_THAT(parsed(serialized_descriptor(*schema))->text(), HasSubstr("[debug_redact = true]"));
  EXPECT_EQ(schema->to_json(std::string("\0\n\1a\x12\1b", 7)).value(),
            R"({"foo_bar":"a","fooBar":"b"})");
}

TEST(ProtobufParse, ErrorsHaveACauseAndAPosition) {
  const std::pair<std::string, const char*> cases[] = {
      {"edition = \"2024\";", "line 1, column 1: the only supported edition"},
      {"message A {\n int32 a = 1; }", "line 2, column 2: Expected \"required\""},
      {"message A { optional B b = 1; }", "line 1, column 22: the type \"B\" is not defined"},
      {proto3("message A { map<int32, B> b = 1; }"), "line 2, column 13: the type \"B\""},
      {proto3("import \"b.proto\";"), "line 2, column 1: the import \"b.proto\" is neither"},
      {proto3("message A {} message A {}"), "column 22: \"A\" is already defined"},
      {proto3("option (a) = { b c };"), "column 14: the value of option \"(a)\" is malformed"},
      {proto3("message A { ] }"), "line 2, column 13: unmatched"},
      {proto3("option a = 09;"), "must be in octal"},
      {"// only a comment", "empty"},
      {"word", "Expected top-level statement"},
  };
  for (const auto& [text, error] : cases) EXPECT_THAT(parse_status(text), IsInvalid(error));
}

TEST(ProtobufParse, OnlyAStoredSchemaMayBreakARule) {
  const std::pair<std::string, const char*> cases[] = {
      {proto3("message A { int32 a = 1; int32 b = 1; }"), "already used by \"a\""},
      {proto3("message A { A a = 1; oneof o { A b = 1; A c = 2; } }"), "already used"},
      {proto3("message A { int32 a = 1; bool a = 2; }"), "already defined"},
      {proto3("message A { int32 a = 19000; }"), "needs a number"},
      {proto3("message A { reserved 1 to 3; int32 a = 2; }"), "2 is reserved"},
      {proto3("message A { reserved 1 to 3, 3; }"), "overlaps"},
      {proto3("message A { required int32 a = 1; }"), "cannot be required"},
      {proto3("message A { string a = 1 [packed = true]; }"), "cannot be packed"},
      {proto3("message A { map<float, A> a = 1; }"), "the key must be"},
      {proto3("import 'gone.proto'; message A { Gone a = 1; }"), "neither"},
      {proto3("enum E { A = 1; }"), "must start with 0"},
      {proto3("enum E { A = 0; B = 0; }"), "allow_alias"},
      {proto3("enum E { A = 0; } enum F { A = 0; }"), "share the scope"},
      {proto2("enum E { A = 0; } message M { optional E e = 1 [default = B]; }"), "enum lacks"},
      {proto2("enum E { A = 1; } message M { map<int32, E> e = 1; }"), "must start with 0"},
      {proto2("message A {} extend A { optional int32 a = 1; }"), "no extension range"},
      {proto3("enum E { A = 0; } service S { rpc R(E) returns (E); }"), "not a message"},
      {proto3("message A { message B {} } message C { message A {} A.B b = 1; }"), "not defined"},
  };
  for (const auto& [text, error] : cases) {
    EXPECT_THAT(parse_status(text), IsInvalid(error));
    const SchemaPtr stored = parsed(text, {}, Strictness::kStored);
    EXPECT_THAT(stored->breaks_reading(*stored).value(), testing::IsEmpty()) << text;
    EXPECT_NE(stored->normalized_text(), "");
    EXPECT_NE(serialized_descriptor(*stored), "");
  }
}

TEST(ProtobufParse, RefusesHugeAndDeepInputWithoutLogging) {
  testing::internal::CaptureStderr();
  const SchemaPtr latin1 = parsed(R"(option java_package = "\351"; message WithoutSyntax {})");
  EXPECT_THAT(parsed(serialized_descriptor(*latin1))->text(), HasSubstr(R"("\351")"));
  const std::pair<std::string, const char*> cases[] = {
      {std::string(kMaxSchemaBytes + 1, ' '), "longer than"},
      {repeated("message A {", 90'000), "levels deep"},
      {"message A { reserved 1" + repeated(",1", 400'000) + "; }", "too many tokens"},
      {"message A { extensions 1" + repeated(",1", 5000) + " [a=1" + repeated(",a=1", 5000) + "];}",
       "too many tokens"},
      {"message extensions { extensions 1" + repeated(",1", 5000) + " [a=1" +
           repeated(",a=1", 5000) + "];}",
       "too many tokens"},
      {"extend a" + repeated(".a", 50'000) + "{" + repeated("optional A a=1;", 20'000) + "}",
       "over 512 bytes"},
      {"package a" + repeated(".a", 100) + ";", "64 parts"},
      {"message " + std::string(600, 'A') + " {}", "over 512 bytes"},
      {repeated("message A {", 60) + repeated("enum E{}", 20'000) + repeated("}", 60), "tokens"},
  };
  for (const auto& [text, error] : cases) EXPECT_THAT(parse_status(text), IsOverLimit(error));
  EXPECT_THAT(parse_status(proto3("message A {" + repeated("optional A a=1;", 40'000) + "}")),
              IsInvalid("already defined"));
  EXPECT_THAT(parse_status("x {" + repeated("{{}}", 60'000)), IsInvalid("top-level statement"));
  EXPECT_THAT(parse_status(repeated("message A{optional A a=1[default=}];", 25'000)),
              IsInvalid("unmatched"));
  EXPECT_THAT(parse_status("option (a) = {" + repeated("a<", 100'000) + "};"), IsInvalid("deep"));
  EXPECT_EQ(testing::internal::GetCapturedStderr(), "");
}

TEST(ProtobufImports, ResolveFromReferences) {
  const SchemaPtr base = parsed(proto3("package lib; message Id { int32 n = 1; }"));
  const std::string user = proto3("import 'middle.proto'; message A { lib.Id id = 1; }");
  const auto middle = [&](const std::string& import) {
    return std::vector<Reference>{
        {"middle.proto", parsed(proto3(import + " 'base.proto';"), {{"base.proto", base}})}};
  };
  const SchemaPtr schema = parsed(user, middle("import public"));
  EXPECT_EQ(descriptor_of(schema).message_type(0).field(0).type_name(), ".lib.Id");
  EXPECT_THAT(parse_status(user, middle("import")), IsInvalid("not imported directly"));
  EXPECT_THAT(parse_status(proto3("package lib; import 'b'; message Id {}"), {{"b", base}}),
              IsInvalid("already defined in an import"));
}

TEST(ProtobufImports, AreLimited) {
  std::vector<Reference> references;
  for (size_t i = 0; i <= kMaxReferences; ++i) {
    references.push_back({absl::StrCat(i), parsed(proto3(""))});
  }
  EXPECT_THAT(parse_status(proto3(""), references), IsOverLimit("references"));
}

TEST(ProtobufImports, AreBuiltIn) {
  std::string text = proto3(
      "import 'confluent/meta.proto'; import 'confluent/types/decimal.proto';"
      "import 'confluent/type/variant.proto';");
  for (const char* name : {"any", "api", "descriptor", "duration", "empty", "field_mask",
                           "source_context", "struct", "timestamp", "type", "wrappers"}) {
    absl::StrAppend(&text, "import 'google/protobuf/", name, ".proto';");
  }
  for (const char* name : {"calendar_period", "color", "date", "datetime", "dayofweek", "decimal",
                           "expr", "fraction", "interval", "latlng", "localized_text", "money",
                           "month", "phone_number", "postal_address", "quaternion", "timeofday"}) {
    absl::StrAppend(&text, "import 'google/type/", name, ".proto';");
  }
  const SchemaPtr schema =
      parsed(text + "message A { google.type.Color c = 1; confluent.type.Decimal d = 2; }");
  const std::string json = R"({"c":{"alpha":0.5},"d":{"scale":2}})";
  EXPECT_EQ(schema->to_json(schema->from_json(json, "").value()).value(), json);
}

TEST(ProtobufDescriptor, KeepsCustomOptionsAndPrintsMapEntries) {
  const SchemaPtr schema = parsed(proto3(R"(import "confluent/meta.proto"; message A {
    map<string, int32> m = 1 [(confluent.field_meta).params = {key: "scale" value: "2"}]; })"));
  EXPECT_THAT(parsed(serialized_descriptor(*schema))->text(), HasSubstr(R"(message A {
  repeated .A.MEntry m = 1 [(confluent.field_meta) = {
    params: {
      key: "scale",
      value: "2"
    }
  }];

  message MEntry {
    option map_entry = true;
)"));
}

TEST(ProtobufDescriptor, RefusesMalformedOnes) {
  const auto with_field = [](const std::string& field) {
    return parse_status(upload("message_type { name: 'A' field { name: 'a' " + field + " } }"));
  };
  EXPECT_TRUE(with_field("number: 1 type: TYPE_BOOL").ok());
  for (const char* field : {"", "type: TYPE_BOOL oneof_index: 0", "type: TYPE_GROUP type_name: 'A'",
                            "type: TYPE_BOOL default_value: 'true]; //'"}) {
    EXPECT_THAT(with_field(field), IsInvalid("field \"a\" is malformed"));
  }
  EXPECT_THAT(with_field("number: 1 type_name: '.B'"), IsInvalid("\".B\" is not defined"));
  EXPECT_THAT(parse_status(upload("message_type { name: 'A {} message B' }")),
              IsInvalid("malformed"));
  EXPECT_THAT(parse_status(upload("syntax: 'editions'")), IsInvalid("or edition 2023"));
}

}  // namespace
}  // namespace barnabas::schema::protobuf
