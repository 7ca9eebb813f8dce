#include <absl/strings/str_cat.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/registry/rest/testing/test_registry.h"

namespace barnabas::registry {
namespace {

using testing::HasSubstr;

class Compatibility : public testing::Test, public TestRegistry {
 protected:
  TestResponse check(const std::string& rest, const std::string& body) {
    return call("POST", "/compatibility/subjects/s/versions" + rest, body);
  }
};

TEST(CompatibilityLevels, EachLevelAcceptsItsOwnChanges) {
  // The history is "ab", then "ABcd". A reader needs the fields that have no default.
  const char* const candidates[] = {"ABCD", "c", "ABcDe", "ABC", "cd", "ABcdE"};
  const std::pair<const char*, const char*> verdicts[] = {
      {"NONE", "yyyyyy"},
      {"BACKWARD", "yynyyy"},
      {"BACKWARD_TRANSITIVE", "ynnynn"},
      {"FORWARD", "ynynyy"},
      {"FORWARD_TRANSITIVE", "ynynny"},
      {"FULL", "ynnnyy"},
      {"FULL_TRANSITIVE", "ynnnnn"},
  };
  for (const auto& [level, expected] : verdicts) {
    for (size_t i = 0; i < std::size(candidates); ++i) {
      SCOPED_TRACE(absl::StrCat(level, " ", candidates[i]));
      TestRegistry registry;
      registry.set_level("", "NONE");
      registry.add("s", avro_body("ab"));
      registry.add("s", avro_body("ABcd"));
      registry.set_level("s", level);
      const std::string body = avro_body(candidates[i]);
      EXPECT_EQ(registry.call("POST", "/compatibility/subjects/s/versions", body)["is_compatible"],
                expected[i] == 'y' ? "true" : "false");
      EXPECT_EQ(registry.add("s", body).code, expected[i] == 'y' ? 200 : 409);
    }
  }
}

TEST_F(Compatibility, ARefusalNamesTheLevelTheVersionAndTheField) {
  add("s", avro_body("x"));
  EXPECT_THAT(add("s", avro_body("xq"))["message"],
              testing::AllOf(HasSubstr("BACKWARD"), HasSubstr("writer: version 1"),
                             HasSubstr("READER_FIELD_MISSING_DEFAULT_VALUE")));
}

TEST_F(Compatibility, AVerboseResponseAlwaysHasMessages) {
  add("s", avro_body("x"));
  EXPECT_EQ(check("/1?verbose=true", avro_body("xY")).body,
            R"({"is_compatible":true,"messages":[]})");
  EXPECT_EQ(check("/1", avro_body("y")).body, R"({"is_compatible":false})");
  EXPECT_THAT(check("/latest?verbose=True", avro_body("y"))["messages"], HasSubstr("READER_FIELD"));
  EXPECT_THAT(check("/1?verbose=true", schema_body("{"))["messages"], HasSubstr("Invalid schema"));
  EXPECT_EQ(check("/1", schema_body("{")).code, 42201);
}

TEST_F(Compatibility, AnUnknownSubjectIsCompatibleButAnUnknownVersionIsAnError) {
  EXPECT_EQ(check("/latest", avro_body("x"))["is_compatible"], "true");
  EXPECT_EQ(check("", avro_body("x"))["is_compatible"], "true");
  add("s", avro_body("x"));
  EXPECT_EQ(check("/2", avro_body("x")).code, 40402);
}

TEST_F(Compatibility, SoftDeletedVersionsAreNotCompared) {
  set_level("s", "FULL_TRANSITIVE");
  add("s", avro_body("x"));
  remove("/subjects/s/versions/1");
  EXPECT_EQ(add("s", avro_body("y"))["version"], "2");
}

TEST_F(Compatibility, OnlyTheLevelNoneAllowsAnotherSchemaType) {
  const std::string json = schema_body("{}", R"("schemaType":"JSON")");
  add("s", avro_body("x"));
  EXPECT_EQ(add("s", json).code, 409);
  set_level("s", "NONE");
  EXPECT_EQ(add("s", json).code, 200);
}

TEST_F(Compatibility, ReferencesAreResolvedBeforeComparing) {
  set_level("r", "NONE");
  add("r", avro_body("x"));
  add("r", avro_body("y"));
  add("s", referrer_body("S", "R", "r", 1));
  EXPECT_EQ(add("s", referrer_body("S", "R", "r", 2)).code, 409);
}

TEST_F(Compatibility, OnlyVersionsOfTheSameGroupAreCompared) {
  const auto in_group = [](const char* letters, const std::string& group) {
    return avro_body(letters, R"("metadata":{"properties":{"major":")" + group + "\"}}");
  };
  call("PUT", "/config/s", R"({"compatibilityGroup":"major"})");
  add("s", in_group("x", "1"));
  EXPECT_EQ(add("s", in_group("y", "2")).code, 200);
  EXPECT_EQ(add("s", in_group("y", "1")).code, 409);
  EXPECT_EQ(add("s", avro_body("z", R"("metadata":{})")).code, 409);
}

}  // namespace
}  // namespace barnabas::registry
