#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <gtest/gtest.h>

#include "schema/limits.h"
#include "schema/protobuf/test_schemas.h"

namespace barnabas::schema::protobuf {
namespace {

std::string kinds_and_paths(const SchemaPtr& writer, const SchemaPtr& reader) {
  return absl::StrJoin(reader->breaks_reading(*writer).value(), ", ",
                       [](std::string* out, const Break& found) {
                         EXPECT_THAT(found.explanation, testing::HasSubstr("the reader"));
                         EXPECT_THAT(found.explanation, testing::HasSubstr("the writer"));
                         absl::StrAppend(out, found.kind, " ", found.path);
                       });
}

struct Change {
  const char *writer, *reader, *breaks;
};

void expect_breaks(std::string (*file)(const std::string&), std::initializer_list<Change> changes) {
  const auto schema = [&](const char* fields) {
    return parsed(
        file(absl::StrCat("message M {", fields, "} message X {} message Y {} enum E { Z = 0; }")));
  };
  for (const Change& change : changes) {
    EXPECT_EQ(kinds_and_paths(schema(change.writer), schema(change.reader)), change.breaks)
        << change.writer << " -> " << change.reader;
  }
}

TEST(ProtobufCompatibility, Fields) {
  expect_breaks(
      proto3,
      {{"int32 a = 1; X x = 2;", "uint64 b = 1; Y y = 3;", ""},
       {"bool a = 1; string b = 2;", "E a = 1; repeated bytes b = 2;", ""},
       {"map<int32, X> a = 1;", "map<int64, .X> renamed = 1;", ""},
       {"int32 a = 1;", "sint32 a = 1;", "FIELD_SCALAR_KIND_CHANGED M.a"},
       {"float a = 1;", "fixed32 a = 1;", "FIELD_SCALAR_KIND_CHANGED M.a"},
       {"map<int32, X> a = 1;", "map<string, X> a = 1;", "FIELD_SCALAR_KIND_CHANGED M.a"},
       {"bytes a = 1;", "X a = 1;", "FIELD_KIND_CHANGED M.a"},
       {"map<int32, X> a = 1;", "repeated X a = 1;", "FIELD_KIND_CHANGED M.a"},
       {"X a = 1;", "Y a = 1;", "FIELD_NAMED_TYPE_CHANGED M.a"},
       {"repeated int32 a = 1;", "optional int32 a = 1;", "FIELD_NUMERIC_LABEL_CHANGED M.a"}});
}

TEST(ProtobufCompatibility, RequiredFields) {
  expect_breaks(proto2,
                {{"", "required X a = 1;", "REQUIRED_FIELD_ADDED M.a"},
                 {"optional string a = 1;", "required string a = 1;", "REQUIRED_FIELD_ADDED M.a"},
                 {"required string a = 1;", "optional string a = 1;", ""},
                 {"required X a = 1;", "", "REQUIRED_FIELD_REMOVED M.a"}});
}

TEST(ProtobufCompatibility, Oneofs) {
  expect_breaks(
      proto3,
      {{"X a = 1;", "oneof o { X a = 1; X b = 2; }", ""},
       {"oneof o { X a = 1; }", "oneof renamed { X a = 1; }", ""},
       {"optional X a = 1;", "", ""},
       {"oneof o { X a = 1; X b = 2; }", "oneof o { X a = 1; }", "ONEOF_FIELD_REMOVED M.b"},
       {"X a = 1; X b = 2;", "oneof o { X a = 1; X b = 2; }", "MULTIPLE_FIELDS_MOVED_TO_ONEOF M.o"},
       {"X a = 1; oneof o { X b = 2; }", "oneof o { X a = 1; X b = 2; }",
        "FIELD_MOVED_TO_EXISTING_ONEOF M.o"}});
}

TEST(ProtobufCompatibility, MessagesAndPackages) {
  expect_breaks(proto3, {{"message A {} message B {}", "message B {} message A {}", ""},
                         {"enum F { G = 0; }", "message A {}", ""},
                         {"message A {}", "", "MESSAGE_REMOVED M.A"}});
  EXPECT_EQ(kinds_and_paths(parsed("package a; message M {}"), parsed("package b; message M {}")),
            "PACKAGE_CHANGED ");
}

TEST(ProtobufCompatibility, FollowsReferences) {
  const auto with_id = [](const std::string& type) {
    return parsed(proto3("import 'id'; message M { Id id = 1; }"),
                  {{"id", parsed(proto3("message Id { Id next = 1; " + type + " n = 2; }"))}});
  };
  EXPECT_EQ(kinds_and_paths(with_id("int32"), with_id("int64")), "");
  EXPECT_EQ(kinds_and_paths(with_id("int32"), with_id("string")),
            "FIELD_SCALAR_KIND_CHANGED Id.n, FIELD_NAMED_TYPE_CHANGED M.id");
}

TEST(ProtobufCompatibility, ListsALimitedNumberOfBreaksInALongChain) {
  const auto chain = [](const char* type) {
    std::string text = proto3("message M3000 {}");
    for (int i = 0; i < 3000; ++i) {
      absl::StrAppend(&text, "message M", i, "{ M", i + 1, " m = 1; ", type, " n = 2; }");
    }
    return parsed(text);
  };
  EXPECT_EQ(chain("int32")->breaks_reading(*chain("float")).value().size(), kMaxBreaks);
}

}  // namespace
}  // namespace barnabas::schema::protobuf
