#include <absl/strings/str_cat.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/registry/rest/testing/test_registry.h"

namespace barnabas::registry {
namespace {

using testing::HasSubstr;

class Subjects : public testing::Test, public TestRegistry {};

TEST_F(Subjects, AnIdStandsForOneSchemaAcrossSubjects) {
  EXPECT_EQ(add("a", avro_body("x"))["id"], "1");
  EXPECT_EQ(add("a", avro_body("xY"))["id"], "2");
  EXPECT_EQ(add("b", avro_body("xY"))["id"], "2");
  EXPECT_EQ(get("/schemas/ids/2")["schema"], avro_record("xY"));
  EXPECT_EQ(get("/schemas/ids/2/schema").body, avro_record("xY"));
  EXPECT_EQ(get("/schemas/ids/2/subjects").body, R"(["a","b"])");
  EXPECT_EQ(get("/schemas/ids/2/versions").body,
            R"([{"subject":"a","version":2},{"subject":"b","version":1}])");
  EXPECT_EQ(get("/schemas/ids/1?fetchMaxId=true")["maxId"], "2");
}

TEST_F(Subjects, AKnownSchemaAddsNoVersionInAnySpelling) {
  const TestResponse first = add("s", schema_body(R"("int")"));
  EXPECT_EQ(add("s", schema_body(R"({ "type" : "int" })")), first);
  EXPECT_EQ(log.size(), 1);
}

TEST_F(Subjects, AVersionIsFoundByNumberAsLatestAndByItsSchema) {
  add("s", avro_body("x"));
  add("s", avro_body("xY"));
  const TestResponse second = get("/subjects/s/versions/2");
  EXPECT_EQ(second["id"], "2");
  EXPECT_EQ(get("/subjects/s/versions/latest"), second);
  EXPECT_EQ(get("/subjects/s/versions/-1"), second);
  EXPECT_EQ(call("POST", "/subjects/s", avro_body("xY")), second);
  EXPECT_EQ(get("/subjects/s/versions/1/schema").body, avro_record("x"));
  EXPECT_EQ(get("/subjects/s/versions").body, "[1,2]");
}

TEST_F(Subjects, AGuidFindsTheSchemaAndItsIdInEachContext) {
  add(":.c:other", avro_body("z"));
  const std::string guid = add("s", avro_body("x"))["guid"];
  EXPECT_EQ(add(":.c:s", avro_body("x"))["guid"], guid);
  EXPECT_EQ(get("/schemas/guids/" + guid)["schema"], avro_record("x"));
  EXPECT_EQ(get("/schemas/guids/" + guid + "/ids").body,
            R"([{"context":".","id":1},{"context":".c","id":2}])");
}

TEST_F(Subjects, ASchemaCannotTakeAnotherSchemasGuid) {
  const std::string text = R"({"type":"string","note":1})";
  add("a", schema_body(text));
  EXPECT_EQ(add("b", schema_body(text, R"("schemaType":"JSON")")).code, 42205);
}

TEST_F(Subjects, EachMissingOrInvalidThingHasItsOwnErrorCode) {
  add("s", avro_body("x"));
  EXPECT_EQ(get("/subjects/t/versions").code, 40401);
  EXPECT_EQ(get("/subjects/t/versions/1").code, 40401);
  EXPECT_EQ(call("POST", "/subjects/t", avro_body("x")).code, 40401);
  EXPECT_EQ(get("/subjects/s/versions/2").code, 40402);
  EXPECT_EQ(call("POST", "/subjects/s", avro_body("y")).code, 40403);
  EXPECT_EQ(get("/schemas/ids/2").code, 40403);
  EXPECT_EQ(get("/schemas/guids/none").code, 40403);
  EXPECT_EQ(add("s", "{}").code, 42201);
  EXPECT_EQ(add("s", schema_body("<a/>", R"("schemaType":"XML")")).code, 42201);
  for (const std::string version : {"0", "-2", "x", "2147483648"}) {
    EXPECT_EQ(get("/subjects/s/versions/" + version).code, 42202) << version;
  }
  for (const char* subject : {"a%00", "%FF", ":.c:", ":.__GLOBAL:s", "__GLOBAL", ":*:s"}) {
    EXPECT_EQ(add(subject, avro_body("x")).code, 42208) << subject;
  }
  const TestResponse invalid = add("s", schema_body("{\n  \"type\": }"));
  EXPECT_EQ(invalid.code, 42201);
  EXPECT_THAT(invalid["message"], HasSubstr("line 2"));
}

TEST_F(Subjects, NormalizationIsAskedForByTheRequestOrTheConfig) {
  const auto json = [](const char* text) { return schema_body(text, R"("schemaType":"JSON")"); };
  const std::string sorted = json(R"({"title":"t","type":"string"})");
  const std::string unsorted = json(R"({"type":"string","title":"t"})");
  add("s", sorted);
  EXPECT_EQ(call("POST", "/subjects/s?normalize=False", unsorted).code, 40403);
  EXPECT_EQ(call("POST", "/subjects/s?normalize=True", unsorted)["id"], "1");
  call("PUT", "/config", R"({"normalize":true})");
  EXPECT_EQ(add("s", unsorted)["id"], "1");
}

TEST_F(Subjects, ListingsTakeAPrefixAndAPage) {
  for (const char* subject : {"b1", "a", "b3", "b2"}) add(subject, avro_body("x"));
  add("a", avro_body("xY"));
  EXPECT_EQ(get("/subjects?subjectPrefix=b&offset=1&limit=1").body, R"(["b2"])");
  EXPECT_EQ(get("/subjects?offset=3&limit=-1").body, R"(["b3"])");
  EXPECT_EQ(get("/subjects?limit=0").body, "[]");
  EXPECT_EQ(get("/subjects/a/versions?offset=1").body, "[2]");
  EXPECT_EQ(get("/schemas?subjectPrefix=a&latestOnly=true").body,
            "[" + get("/subjects/a/versions/2").body + "]");
  EXPECT_EQ(get("/subjects?limit=many").code, 400);
}

TEST_F(Subjects, AReferenceMustNameALiveVersionOfTheSameType) {
  add("json", schema_body("{}", R"("schemaType":"JSON")"));
  add("gone", avro_body("x"));
  remove("/subjects/gone");
  for (const char* subject : {"none", "json", "gone"}) {
    const TestResponse response = add("s", referrer_body("S", "R", subject, 1));
    EXPECT_EQ(response.code, 42201);
    EXPECT_THAT(response["message"], HasSubstr(subject));
  }
}

TEST_F(Subjects, AReferenceToTheLatestVersionIsStoredWithItsNumber) {
  add("r", avro_body("x"));
  add("r", avro_body("xY"));
  EXPECT_EQ(add("s", referrer_body("S", "R", "r", -1))["id"], "3");
  EXPECT_EQ(get("/schemas/ids/3")["references"], R"([{"name":"R","subject":"r","version":2}])");
  EXPECT_EQ(get("/subjects/r/versions/2/referencedby").body, "[3]");
  EXPECT_EQ(get("/subjects/r/versions/1/referencedby").body, "[]");
  EXPECT_EQ(add("t", referrer_body("S", "R", "r", 1))["id"], "4");
}

TEST_F(Subjects, ProtobufWithReferencesIsServedAsADescriptorThatFindsItself) {
  const std::string type = R"("schemaType":"PROTOBUF")";
  const std::string references =
      type + R"(,"references":[{"name":"a/b.proto","subject":"a/b.proto","version":1}])";
  add("a%2Fb.proto", schema_body(R"(syntax = "proto3"; message B {})", type));
  const std::string text = R"(syntax = "proto3"; import "a/b.proto";
      import "google/protobuf/timestamp.proto"; import "google/type/date.proto";
      import "confluent/type/decimal.proto";
      message M { B b = 1; google.protobuf.Timestamp t = 2; google.type.Date d = 3;
                  confluent.type.Decimal n = 4; })";
  ASSERT_EQ(
      call("POST", "/subjects/s/versions?normalize=true", schema_body(text, references))["id"],
      "2");
  const std::string descriptor = get("/schemas/ids/2?format=serialized")["schema"];
  EXPECT_THAT(descriptor, testing::MatchesRegex("[A-Za-z0-9+/=]+"));
  EXPECT_EQ(get("/subjects/s/versions/1?format=serialized")["schema"], descriptor);
  EXPECT_EQ(call("POST", "/subjects/s?normalize=true", schema_body(descriptor, references))["id"],
            "2");
  EXPECT_THAT(get("/schemas/ids/2")["schema"], HasSubstr("message M"));
}

TEST_F(Subjects, MetadataChangesTheIdAndPassesToTheNextVersion) {
  add("s", avro_body("x"));
  EXPECT_EQ(add("s", R"({"metadata":{"properties":{"owner":"a"},"tags":null}})")["id"], "2");
  const TestResponse third = add("s", avro_body("xY"));
  EXPECT_EQ(third["metadata"], R"({"properties":{"owner":"a"}})");
  EXPECT_EQ(add("s", avro_body("xY")), third);
  EXPECT_EQ(add("s", avro_body("x"))["id"], "1");
  EXPECT_EQ(add("s", avro_body("xYZ", R"("metadata":{})"))["metadata"], "");
  EXPECT_EQ(get("/subjects/s/metadata?key=owner&value=a")["version"], "3");
  EXPECT_EQ(get("/subjects/s/metadata?key=owner&value=b").code, 40403);
}

TEST_F(Subjects, ConfiguredMetadataAndRulesGoBelowAndAboveTheSchemasOwn) {
  call("PUT", "/config/s", R"({"defaultMetadata":{"properties":{"a":"default","b":"default"}},
      "overrideMetadata":{"properties":{"c":"override"}},
      "defaultRuleSet":{"domainRules":[{"name":"z","expr":"1"},{"name":"y","expr":"1"}]}})");
  const std::string body = avro_body("x", R"("metadata":{"properties":{"b":"own","c":"own"}},
      "ruleSet":{"domainRules":[{"name":"y","expr":"2","disabled":false}]})");
  const TestResponse added = add("s", body);
  EXPECT_EQ(added["metadata"], R"({"properties":{"a":"default","b":"own","c":"override"}})");
  EXPECT_EQ(added["ruleSet"],
            R"({"domainRules":[{"expr":"1","name":"z"},{"expr":"2","name":"y"}]})");
  EXPECT_EQ(add("s", body), added);
}

TEST_F(Subjects, TheVersionPropertyFollowsTheVersion) {
  const auto property = [](const std::string& value) {
    return R"({"properties":{"confluent:version":")" + value + "\"}}";
  };
  EXPECT_EQ(add("s", avro_body("x", "\"metadata\":" + property("0")))["metadata"], property("1"));
  EXPECT_EQ(add("s", avro_body("xY"))["metadata"], property("2"));
  EXPECT_EQ(add("s", avro_body("xY"))["version"], "2");
  EXPECT_EQ(add("s", avro_body("xZ", "\"metadata\":" + property("7"))).code, 42201);
}

TEST_F(Subjects, MalformedMetadataAndRulesAreRefused) {
  EXPECT_EQ(add("s", avro_body("x", R"("metadata":{"properties":{"a":[]}})")).code, 42201);
  for (const std::string rules :
       {"{}", R"({"name":"a","kind":"WISH"})", R"({"name":"a"},{"name":"a"})"}) {
    EXPECT_EQ(add("s", avro_body("x", R"("ruleSet":{"domainRules":[)" + rules + "]}")).code, 42210);
  }
}

}  // namespace
}  // namespace barnabas::registry
