#include <absl/strings/str_cat.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/registry/rest/testing/test_registry.h"

namespace barnabas::registry {
namespace {

using testing::HasSubstr;

TEST(Operations, EachSaysWhetherItWritesAndWhichAccessItNeeds) {
  using enum Access;
  using enum Scope;
  const std::tuple<const char*, const char*, bool, Access, Scope, const char*> cases[] = {
      {"POST", "/subjects/a%2Fb/versions", true, kWrite, kSubject, "a/b"},
      {"POST", "/subjects/s", false, kRead, kSubject, "s"},
      {"POST", "/compatibility/subjects/s/versions/1", false, kRead, kSubject, "s"},
      {"DELETE", "/contexts/.c/subjects/s/versions/1", true, kDelete, kSubject, ":.c:s"},
      {"GET", "/subjects/:.:s/versions", false, kRead, kSubject, "s"},
      {"GET", "/subjects", false, kRead, kVisibleSubjects, ""},
      {"GET", "/schemas/ids/1?subject=s", false, kRead, kVisibleSubjects, "s"},
      {"GET", "/config/s", false, kReadSettings, kSubject, "s"},
      {"PUT", "/config?subject=s", true, kChangeSettings, kRegistry, ""},
      {"PUT", "/mode/:.c:", true, kChangeSettings, kRegistry, ":.c:"},
      {"DELETE", "/contexts/.c", true, kDelete, kRegistry, ":.c:"},
  };
  for (const auto& [method, target, writes, access, scope, subject] : cases) {
    const auto operation = parse_operation(method, target, R"({"mode":"IMPORT"})", {});
    ASSERT_TRUE(operation.ok()) << target;
    EXPECT_EQ(std::tie(operation->writes, operation->access, operation->scope, operation->subject),
              std::tie(writes, access, scope, subject))
        << target;
  }
}

class Requests : public testing::Test, public TestRegistry {};

TEST_F(Requests, UnknownPathsAndMalformedBodiesGetJsonErrors) {
  EXPECT_EQ(get("/nothing/%FF").code, 404);
  EXPECT_EQ(get("/subjects//versions").code, 404);
  EXPECT_EQ(call("PUT", "/subjects").code, 405);
  for (const char* body : {"", "[]", "{", R"({"schema":1})"}) EXPECT_EQ(add("s", body).code, 400);
}

TEST_F(Requests, TheProbesOfClientsAreAnswered) {
  EXPECT_EQ(get("/").body, "{}");
  EXPECT_EQ(get("//schemas/types/").body, R"(["AVRO","JSON","PROTOBUF"])");
  EXPECT_EQ(get("/associations/resources/-/orders?resourceType=topic").body, "[]");
}

TEST_F(Requests, NullAndUnknownFieldsAreIgnored) {
  const std::string fields = R"("schemaType":null,"references":null,"metadata":null,)"
                             R"("ruleSet":null,"id":null,"version":null,"later":[1])";
  EXPECT_EQ(add("s", avro_body("x", fields))["id"], "1");
}

TEST_F(Requests, AnInvisibleSubjectIsNeitherListedNorReadNorReferenced) {
  const std::string guid = add("secret", avro_body("x"))["guid"];
  add("secret", avro_body("xY"));
  add("open", avro_body("xY"));
  add(":.c:hidden", avro_body("z"));
  add("user", referrer_body("U", "R", "open", 1));
  env.is_visible = [](const std::string& subject) { return subject == "open"; };
  EXPECT_EQ(get("/subjects").body, R"(["open"])");
  EXPECT_EQ(get("/contexts").body, R"(["."])");
  EXPECT_EQ(get("/schemas").body, "[" + get("/subjects/open/versions/1").body + "]");
  EXPECT_EQ(get("/schemas/ids/2/subjects").body, R"(["open"])");
  EXPECT_EQ(get("/subjects/open/versions/1/referencedby").body, "[]");
  EXPECT_EQ(get("/schemas/ids/1").code, 40301);
  EXPECT_EQ(get("/schemas/guids/" + guid).code, 40301);
  EXPECT_EQ(get("/subjects/hidden/versions/1").code, 40401);
  EXPECT_EQ(add("new", referrer_body("N", "R", "secret", 1)).code, 40301);
}

class Takeover : public testing::Test, public TestRegistry {
 protected:
  void foreign(const std::string& subject, int32_t id, const std::string& text,
               std::vector<SchemaReference> references = {}) {
    append({schema_record(subject, 1,
                          {id,
                           {.text = std::make_shared<const std::string>(text),
                            .references = std::move(references)}})});
  }
};

TEST_F(Takeover, AProducerKeepsItsIdIfTheTextWasPrintedDifferently) {
  foreign("s", 7, R"({"name": "R", "fields": [{"type": "int", "name": "x"}], "type": "record"})");
  EXPECT_EQ(add("s", avro_body("x"))["id"], "7");
  EXPECT_EQ(log.size(), 1);
  remove("/subjects/s");
  EXPECT_EQ(add("s", avro_body("x"))["id"], "7");
}

TEST_F(Takeover, AProducerKeepsItsIdForASchemaThatWouldBeRefusedToday) {
  const std::string lax =
      R"({"type":"record","name":"R","fields":[{"name":"x","type":"int","default":"no"}]})";
  foreign("s", 7, lax);
  EXPECT_EQ(add("s", schema_body(" " + lax))["id"], "7");
  EXPECT_EQ(add("t", schema_body(lax)).code, 42201);
  EXPECT_EQ(add("s", avro_body("x")).code, 200);
}

TEST_F(Takeover, AStoredSchemaThatDoesNotParseIsServedButNeverCountsAsCompatible) {
  foreign("s", 7, "nonsense");
  EXPECT_EQ(get("/schemas/ids/7")["schema"], "nonsense");
  EXPECT_THAT(add("s", avro_body("x"))["message"], HasSubstr("the stored version 1 of 's'"));
  set_level("s", "NONE");
  EXPECT_EQ(add("s", avro_body("x")).code, 200);
}

TEST_F(Takeover, ACycleOfReferencesIsRefused) {
  foreign("a", 1, avro_record("x", "A"), {{"B", "b", 1}});
  foreign("b", 2, avro_record("x", "B"), {{"A", "a", 1}});
  EXPECT_THAT(add("s", referrer_body("S", "A", "a", 1))["message"], HasSubstr("cycle"));
}

TEST_F(Takeover, AnIdThatTwoSchemasShareIsNotGivenForTheSecond) {
  foreign("a", 1, avro_record("x"));
  foreign("b", 1, avro_record("y"));
  EXPECT_EQ(add("c", avro_body("y"))["id"], "2");
}

}  // namespace
}  // namespace barnabas::registry
