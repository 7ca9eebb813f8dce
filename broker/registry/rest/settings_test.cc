#include <absl/strings/str_cat.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/registry/rest/testing/test_registry.h"

namespace barnabas::registry {
namespace {

using testing::HasSubstr;

class Settings : public testing::Test, public TestRegistry {};

TEST_F(Settings, AConfigIsSetReadAndDeleted) {
  EXPECT_EQ(get("/config").body, R"({"compatibilityLevel":"BACKWARD"})");
  EXPECT_EQ(set_level("s", "full").body, R"({"compatibility":"FULL"})");
  call("PUT", "/config/s", R"({"normalize":true,"compatibility":null})");
  EXPECT_EQ(get("/config/s").body, R"({"compatibilityLevel":"FULL","normalize":true})");
  EXPECT_EQ(remove("/config/s")["compatibilityLevel"], "FULL");
  EXPECT_EQ(get("/config/s").code, 40408);
  EXPECT_EQ(get("/config/s?defaultToGlobal=true")["compatibilityLevel"], "BACKWARD");
  EXPECT_EQ(remove("/config/s").code, 40401);
  EXPECT_EQ(set_level("s", "SIDEWAYS").code, 42203);
}

TEST_F(Settings, OnlyAnImportCanStoreWhatDoesNotParse) {
  const std::string body = schema_body(
      "\"Gone\"", R"("id":7,"references":[{"name":"Gone","subject":"gone","version":1}])");
  EXPECT_EQ(call("POST", "/subjects/s/versions?unchecked=true", body).code, 42205);
  set_mode("s", "IMPORT");
  EXPECT_EQ(add("s", body).code, 42201);
  EXPECT_EQ(call("POST", "/subjects/s/versions?unchecked=true", body)["id"], "7");
  EXPECT_EQ(get("/schemas/ids/7")["schema"], "\"Gone\"");
}

TEST_F(Settings, AModeIsSetReadAndDeleted) {
  EXPECT_EQ(get("/mode").body, R"({"mode":"READWRITE"})");
  EXPECT_EQ(get("/mode/s").code, 40409);
  EXPECT_EQ(set_mode("s", "readonly").body, R"({"mode":"READONLY"})");
  EXPECT_EQ(remove("/mode/s")["mode"], "READONLY");
  EXPECT_EQ(get("/mode/s?defaultToGlobal=true")["mode"], "READWRITE");
  for (const char* mode : {"", "FORWARD", "x"}) EXPECT_EQ(set_mode("s", mode).code, 42204);
}

TEST_F(Settings, ASubjectInheritsFromItsContextAndThenFromTheGlobalOne) {
  const auto level = [&] {
    return get("/config/:.c:s?defaultToGlobal=true")["compatibilityLevel"];
  };
  set_level("", "NONE");
  EXPECT_EQ(level(), "BACKWARD");
  set_level(":.__GLOBAL:", "FULL");
  EXPECT_EQ(level(), "FULL");
  call("PUT", "/contexts/.c/config", R"({"compatibility":"FORWARD"})");
  EXPECT_EQ(level(), "FORWARD");
}

TEST_F(Settings, ReadOnlyRefusesChangesButReturnsKnownIds) {
  add("s", avro_body("x"));
  set_mode("", "READONLY");
  EXPECT_EQ(add("s", avro_body("x"))["id"], "1");
  for (const TestResponse& response :
       {add("s", avro_body("xY")), remove("/subjects/s"), remove("/subjects/s/versions/1"),
        set_level("s", "NONE"), remove("/config")}) {
    EXPECT_EQ(response.code, 42205);
  }
  EXPECT_EQ(add(":.c:s", avro_body("x")).code, 200);
  set_mode("s", "READWRITE");
  EXPECT_EQ(add("s", avro_body("xY")).code, 200);
  set_mode("", "READONLY_OVERRIDE");
  EXPECT_EQ(add("s", avro_body("xYZ")).code, 42205);
}

TEST_F(Settings, OnlyAnImportTakesAnIdOrAVersion) {
  EXPECT_EQ(add("s", avro_body("x", R"("id":5)")).code, 42205);
  EXPECT_EQ(add("s", avro_body("x", R"("version":5)")).code, 42205);
  EXPECT_EQ(add("s", avro_body("x", R"("id":-1,"version":0)"))["id"], "1");
  set_mode("t", "IMPORT");
  EXPECT_EQ(add("t", avro_body("x")).code, 42205);
}

TEST_F(Settings, AnImportNeedsAnEmptySubjectOrForce) {
  add("s", avro_body("x"));
  for (const char* scope : {"s", "", ":.__GLOBAL:"}) {
    EXPECT_EQ(set_mode(scope, "IMPORT").code, 42205) << scope;
  }
  EXPECT_EQ(set_mode(":.c:", "IMPORT").code, 200);
  EXPECT_EQ(call("PUT", "/mode/s?force=true", R"({"mode":"IMPORT"})").code, 200);
}

TEST_F(Settings, AnImportSkipsChecksMayBeRepeatedAndRaisesLaterIds) {
  set_mode("", "IMPORT");
  const std::string body = avro_body("x", R"("id":50,"version":7)");
  const TestResponse imported = add("s", body);
  EXPECT_EQ(imported["version"], "7");
  EXPECT_EQ(add("s", avro_body("y", R"("id":20)"))["version"], "8");
  const size_t records = log.size();
  EXPECT_EQ(add("s", body), imported);
  EXPECT_EQ(log.size(), records);
  set_mode("", "READWRITE");
  EXPECT_EQ(add("t", avro_body("z"))["id"], "51");
}

TEST_F(Settings, AnImportRebindsNeitherAnIdNorAVersion) {
  set_mode("", "IMPORT");
  add("s", avro_body("x", R"("id":5,"version":1)"));
  EXPECT_EQ(add("t", avro_body("y", R"("id":5)")).code, 42205);
  EXPECT_EQ(add("s", avro_body("y", R"("id":6,"version":1)")).code, 42205);
}

TEST_F(Settings, AnImportKeepsTheSourcesGuid) {
  const std::string guid = "01234567-89ab-cdef-0123-456789abcdef";
  set_mode("", "IMPORT");
  add("s", avro_body("x", R"("id":5,"guid":")" + guid + "\""));
  EXPECT_EQ(get("/schemas/guids/" + guid)["schema"], avro_record("x"));
  EXPECT_EQ(add("t", avro_body("y", R"("id":6,"guid":")" + guid + "\"")).code, 42205);
}

TEST_F(Settings, AnAliasStandsForItsTargetExceptInSettings) {
  add("s", avro_body("x"));
  call("PUT", "/config/nick", R"({"alias":"s"})");
  EXPECT_EQ(get("/subjects/nick/versions/1")["subject"], "s");
  EXPECT_EQ(get("/config/nick")["alias"], "s");
}

class Contexts : public testing::Test, public TestRegistry {};

TEST_F(Contexts, EachHasItsOwnIdsAndTwoSpellings) {
  add("s", avro_body("x"));
  EXPECT_EQ(call("POST", "/contexts/.c/subjects/s/versions", avro_body("y"))["id"], "1");
  EXPECT_EQ(get("/subjects/:.c:s/versions/1")["subject"], ":.c:s");
  EXPECT_EQ(get("/schemas/ids/1")["schema"], avro_record("x"));
  for (const char* target : {"/schemas/ids/1?subject=:.c:", "/schemas/ids/1?subject=:.c:s",
                             "/contexts/.c/schemas/ids/1", "/contexts/c/schemas/ids/1?subject=s"}) {
    EXPECT_EQ(get(target)["schema"], avro_record("y")) << target;
  }
  EXPECT_EQ(get("/contexts").body, R"([".",".c"])");
  EXPECT_EQ(get("/subjects").body, R"([":.c:s","s"])");
  EXPECT_EQ(get("/subjects?subjectPrefix=").body, R"(["s"])");
  EXPECT_EQ(get("/contexts/.c/subjects").body, R"([":.c:s"])");
}

TEST_F(Contexts, AnUnqualifiedSubjectFallsBackToOtherContexts) {
  add("other", avro_body("x"));
  add(":.c:s", avro_body("y"));
  EXPECT_EQ(get("/schemas/ids/1?subject=s")["schema"], avro_record("y"));
  EXPECT_EQ(get("/schemas/ids/1?subject=unrelated")["schema"], avro_record("x"));
  EXPECT_EQ(get("/subjects/s/versions/latest")["subject"], ":.c:s");
  EXPECT_EQ(call("POST", "/subjects/s", avro_body("y"))["subject"], ":.c:s");
  EXPECT_EQ(get("/subjects/:.d:s/versions/1").code, 40401);
  EXPECT_EQ(remove("/subjects/s").code, 40401);
}

TEST_F(Contexts, AReferenceIsRelativeToItsReferrersContext) {
  add("r", avro_body("x"));
  EXPECT_EQ(add(":.c:s", referrer_body("S", "R", "r", 1)).code, 42201);
  EXPECT_EQ(add(":.c:t", referrer_body("T", "R", ":.:r", 1)).code, 200);
  add(":.c:r", avro_body("x"));
  add(":.c:s", referrer_body("S", "R", "r", 1));
  EXPECT_THAT(get("/subjects/:.c:s/versions/1?referenceFormat=qualified")["references"],
              HasSubstr(":.c:r"));
}

TEST_F(Contexts, OnlyAnEmptyOneCanBeDeleted) {
  add(":.c:s", avro_body("x"));
  remove("/subjects/:.c:s");
  EXPECT_EQ(remove("/contexts/.c").code, 42211);
  remove("/subjects/:.c:s?permanent=true");
  EXPECT_EQ(remove("/contexts/.c").code, 204);
  EXPECT_EQ(get("/contexts").body, R"(["."])");
  EXPECT_EQ(remove("/contexts/.").code, 42205);
}

}  // namespace
}  // namespace barnabas::registry
