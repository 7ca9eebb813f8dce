// New versions of schemas that break the rules, or that cannot be enforced.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/registry/rest/testing/test_registry.h"

namespace barnabas::registry {
namespace {

using testing::HasSubstr;

class LaxSchemas : public testing::Test, public TestRegistry {
 protected:
  // As a change-capture tool writes it. `more` is further fields.
  static std::string table(const std::string& more = "") {
    return R"({"type":"record","name":"Value","namespace":"shop-db.orders","fields":[)"
           R"({"name":"order-id","type":"string","default":null})" +
           more + "]}";
  }
};

TEST_F(LaxSchemas, ASubjectEvolvesWithTheNamesAndDefaultsThatItHas) {
  append({schema_record("s", 1, {1, {.text = std::make_shared<std::string>(table())}})});
  const std::string column =
      R"(,{"name":"at","type":["null",{"type":"fixed","name":"At","size":1}],"default":null})";
  EXPECT_EQ(call("POST", "/compatibility/subjects/s/versions",
                 schema_body(table(column)))["is_compatible"],
            "true");
  EXPECT_EQ(add("s", schema_body(table(column))).code, 200);
  EXPECT_THAT(add("other", schema_body(table()))["message"],
              testing::AllOf(HasSubstr("shop-db"), HasSubstr("validateNewSchemas=false")));
  EXPECT_THAT(
      add("s", schema_body(table(R"(,{"name":"a-b","type":"int","default":0})")))["message"],
      HasSubstr(R"(the field name "a-b" is invalid)"));
  EXPECT_THAT(
      add("s", schema_body(table(R"(,{"name":"n","type":"int","default":null})")))["message"],
      HasSubstr("invalid default for field n"));
}

TEST_F(LaxSchemas, EditionsMetaSchemasAndLookaroundsAreAccepted) {
  const std::string edition = R"(edition = "2023"; message M { int64 id = 1; })";
  const std::string protobuf = R"("schemaType":"PROTOBUF")", json = R"("schemaType":"JSON")";
  const std::string lookahead = schema_body(R"({"pattern":"(?=a)b"})", json);
  const std::pair<std::string, std::string> schemas[] = {
      {"edition", schema_body(edition, protobuf)},
      {"imported", schema_body(edition, protobuf + R"(,"id":70)")},
      {"meta", schema_body(R"({"$ref":"http://json-schema.org/draft-07/schema#"})", json)},
      {"strict", lookahead}};
  env.is_strictly_validated = [](const std::string& subject) {
    return subject.starts_with("strict");
  };
  ASSERT_EQ(set_mode("imported", "IMPORT").code, 200);
  EXPECT_EQ(add("lax", lookahead).code, 200);
  EXPECT_EQ(add("strict2", schema_body(R"({"pattern":"^.{1,500}$"})", json)).code, 200);
  EXPECT_EQ(add("proto3", schema_body(R"(syntax = "proto3"; message M {})", protobuf)).code, 200);
  for (const auto& [subject, body] : schemas) EXPECT_EQ(add(subject, body).code, 200) << subject;
}

TEST_F(LaxSchemas, ValidateNewSchemasTurnsTheRulesOff) {
  EXPECT_EQ(call("PUT", "/config", R"({"validateNewSchemas":false})")["validateNewSchemas"],
            "false");
  call("PUT", "/config/exact", R"({"validateNewSchemas":true})");
  EXPECT_EQ(add("s", schema_body(table())).code, 200);
  EXPECT_EQ(add("s", schema_body(table(R"(,{"name":"n","type":"int"})"))).code, 409);
  EXPECT_EQ(add("s", schema_body("{")).code, 42201);
  EXPECT_EQ(add("exact", schema_body(table())).code, 42201);
}

TEST_F(LaxSchemas, AStrictlyValidatedSubjectTakesOnlyWhatCanBeEnforced) {
  const std::string body = schema_body(R"({"pattern":"a++"})", R"("schemaType":"JSON")");
  ASSERT_EQ(add("old", body).code, 200);
  env.is_strictly_validated = [](const std::string&) { return true; };
  EXPECT_EQ(add("old", body).code, 200);
  EXPECT_THAT(add("new", body)["message"], HasSubstr(R"(could not enforce it: "pattern": a++)"));
  EXPECT_EQ(
      add("new", schema_body(R"({"pattern":"^(?!a).{1,2048}$"})", R"("schemaType":"JSON")")).code,
      200);
}

}  // namespace
}  // namespace barnabas::registry
