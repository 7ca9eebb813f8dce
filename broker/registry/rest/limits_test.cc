#include <absl/strings/str_cat.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/registry/rest/testing/test_registry.h"

namespace barnabas::registry {
namespace {

using testing::HasSubstr;

// Two subjects with three versions and one config.
void fill(TestRegistry& registry) {
  registry.set_level("s", "FULL_TRANSITIVE");
  registry.add("s", avro_body("x"));
  registry.add("s", avro_body("xY"));
  registry.add("r", referrer_body("S", "R", "s", 1));
}

TEST(RegistryLimits, EachRefusesTheRequestThatExceedsIt) {
  struct Case {
    size_t Limits::* limit;
    size_t value;
    const char* method;
    const char* target;
    std::string body;
    int code = 42209;
  };
  const char* const next = "/subjects/s/versions";
  const std::string body = avro_body("xYZ");
  const Case cases[] = {
      {&Limits::subjects, 2, "POST", "/subjects/t/versions", body},
      {&Limits::versions, 3, "POST", next, body},
      {&Limits::contexts, 1, "POST", "/subjects/:.c:s/versions", body},
      {&Limits::settings, 1, "PUT", "/mode/s", R"({"mode":"READONLY"})"},
      {&Limits::total_bytes, 400, "POST", next, body},
      {&Limits::subject_bytes, 3, "POST", "/subjects/four/versions", body, 42208},
      {&Limits::versions_per_subject, 2, "POST", next, body},
      {&Limits::contract_bytes, 9, "POST", next, R"({"metadata":{"sensitive":["a"]}})"},
      {&Limits::contract_bytes, 9, "PUT", "/config", R"({"alias":"0123456789"})"},
      {&Limits::body_bytes, 50, "POST", next, body, 413},
      {&Limits::body_values, 3, "POST", next, avro_body("xYZ", R"("more":[1,2,3])"), 413},
      {&Limits::response_bytes, 100, "GET", "/schemas", ""},
      {&Limits::batch_records, 1, "POST", "/subjects/:.c:s/versions", body},
      {&Limits::batch_bytes, 100, "DELETE", "/subjects/s/versions/2", ""},
      {&Limits::reference_depth, 1, "POST", "/subjects/t/versions",
       referrer_body("T", "S", "r", 1)},
      {&Limits::comparisons, 3, "POST", next, body},
      {&Limits::parsed_bytes, 1000, "POST", next, body},
      {&Limits::visited_bytes, 2000, "POST", next, body},
  };
  for (const Case& each : cases) {
    SCOPED_TRACE(&each - cases);
    TestRegistry registry;
    fill(registry);
    registry.env.limits.*each.limit = each.value;
    const TestResponse refused = registry.call(each.method, each.target, each.body);
    EXPECT_EQ(refused.code, each.code);
    EXPECT_THAT(refused["message"], HasSubstr(absl::StrCat(" ", each.value, " ")));
    registry.env.limits = {};
    EXPECT_EQ(registry.call(each.method, each.target, each.body).code, 200);
  }
}

TEST(RegistryLimits, AFullRegistryStillServesKnownSchemasAndDeletes) {
  TestRegistry registry;
  fill(registry);
  registry.env.limits = {.subjects = 0, .versions = 0, .settings = 0, .total_bytes = 0};
  EXPECT_EQ(registry.add("s", avro_body("x"))["id"], "1");
  EXPECT_EQ(registry.remove("/subjects/r").code, 200);
  EXPECT_EQ(registry.set_mode("", "READONLY").code, 200);
}

TEST(RegistryLimits, HugeAndDeepSchemasAreRefused) {
  TestRegistry registry;
  EXPECT_EQ(registry.add("s", schema_body(std::string(2 << 20, ' ') + "\"int\"")).code, 42209);
  EXPECT_EQ(registry.add("s", schema_body(std::string(100'000, '['))).code, 42209);
}

TEST(RegistryLimits, TheLastIdAndVersionDoNotWrap) {
  TestRegistry registry;
  registry.set_mode("s", "IMPORT");
  registry.add("s", avro_body("x", R"("id":2147483647,"version":2147483647)"));
  EXPECT_EQ(registry.add("s", avro_body("y", R"("id":1)")).code, 42209);
  EXPECT_EQ(registry.add("t", avro_body("y")).code, 42209);
}

TEST(RegistryLimits, AReferenceThatManyPathsReachIsLoadedOnce) {
  TestRegistry registry;
  registry.add("s0", schema_body("{}", R"("schemaType":"JSON")"));
  for (int i = 1; i <= 60; ++i) {
    const std::string target = absl::StrCat(R"(","subject":"s)", i - 1, R"(","version":1})");
    const std::string fields = absl::StrCat(R"("schemaType":"JSON","references":[{"name":"a)", i,
                                            target, R"(,{"name":"b)", i, target, "]");
    const TestResponse response = registry.add(absl::StrCat("s", i), schema_body("{}", fields));
    ASSERT_EQ(response.code, 200) << response;
  }
}

TEST(RegistryLimits, ALookupHasOneLimitForAllContexts) {
  TestRegistry registry;
  for (int i = 0; i < 20; ++i) registry.add(absl::StrCat(":.", i, ":s"), avro_body("x"));
  const std::string body = avro_body("x", R"("metadata":{"sensitive":["a"]})");
  EXPECT_EQ(registry.call("POST", "/subjects/s", body).code, 40401);
  registry.env.limits.parsed_bytes = 1000;
  EXPECT_EQ(registry.call("POST", "/subjects/s", body).code, 42209);
}

TEST(RegistryLimits, ACancelledRequestStopsBeforeItParses) {
  TestRegistry registry;
  registry.env.is_cancelled = [] { return true; };
  EXPECT_EQ(registry.add("s", avro_body("x")).code, 50002);
}

TEST(RegistryLimits, TheCacheParsesOnceAndStaysWithinItsSize) {
  SchemaCache cache(1000);
  for (char letter = 'a'; letter <= 'z'; ++letter) {
    const auto text = std::make_shared<const std::string>(avro_record({letter}));
    EXPECT_EQ(*cache.parse(schema::SchemaType::kAvro, text, {}),
              *cache.parse(schema::SchemaType::kAvro, text, {}));
    EXPECT_LE(cache.bytes(), 1000);
  }
}

}  // namespace
}  // namespace barnabas::registry
