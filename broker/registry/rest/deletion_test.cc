#include <absl/strings/str_cat.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/registry/rest/testing/test_registry.h"

namespace barnabas::registry {
namespace {

using testing::HasSubstr;

class Deletion : public testing::Test, public TestRegistry {
 protected:
  Deletion() {
    add("s", avro_body("x"));
    add("s", avro_body("xY"));
  }
  void purge(const std::string& path) {
    ASSERT_EQ(remove(path).code, 200);
    ASSERT_EQ(remove(path + "?permanent=true").code, 200);
  }
};

TEST_F(Deletion, ASoftDeletedVersionIsHiddenButItsIdResolves) {
  EXPECT_EQ(remove("/subjects/s/versions/latest").body, "2");
  EXPECT_EQ(get("/subjects/s/versions").body, "[1]");
  EXPECT_EQ(get("/subjects/s/versions?deleted=true").body, "[1,2]");
  EXPECT_EQ(get("/subjects/s/versions?deletedOnly=true").body, "[2]");
  EXPECT_EQ(get("/subjects/s/versions/2").code, 40402);
  EXPECT_EQ(get("/subjects/s/versions/2?deleted=true")["deleted"], "true");
  EXPECT_EQ(call("POST", "/subjects/s", avro_body("xY")).code, 40403);
  EXPECT_EQ(call("POST", "/subjects/s?deleted=true", avro_body("xY"))["version"], "2");
  EXPECT_EQ(get("/schemas/ids/2")["schema"], avro_record("xY"));
}

TEST_F(Deletion, RegisteringASoftDeletedSchemaGivesTheOldIdAndANewVersion) {
  EXPECT_EQ(remove("/subjects/s").body, "[1,2]");
  EXPECT_EQ(get("/subjects").body, "[]");
  EXPECT_EQ(get("/subjects?deleted=true").body, R"(["s"])");
  const TestResponse again = add("s", avro_body("x"));
  EXPECT_EQ(again["id"], "1");
  EXPECT_EQ(again["version"], "3");
}

TEST_F(Deletion, APermanentDeletionFollowsExactlyOneSoftDeletion) {
  EXPECT_EQ(remove("/subjects/s/versions/1?permanent=true").code, 40407);
  EXPECT_EQ(remove("/subjects/s?permanent=true").code, 40405);
  remove("/subjects/s/versions/1");
  EXPECT_EQ(remove("/subjects/s/versions/1").code, 40406);
  EXPECT_EQ(remove("/subjects/s").body, "[2]");
  EXPECT_EQ(remove("/subjects/s").code, 40404);
  EXPECT_EQ(remove("/subjects/s?permanent=true").body, "[1,2]");
  EXPECT_EQ(remove("/subjects/s").code, 40401);
}

TEST_F(Deletion, AnIdDisappearsWithItsLastSubject) {
  add("t", avro_body("x"));
  purge("/subjects/s");
  EXPECT_EQ(get("/schemas/ids/1").code, 200);
  EXPECT_EQ(get("/schemas/ids/2").code, 40403);
}

TEST_F(Deletion, TheHighestIdOfEachContextSurvivesDeletionAndCompaction) {
  add(":.c:s", avro_body("x"));
  purge("/subjects/s");
  purge("/subjects/:.c:s");
  EXPECT_EQ(remove("/contexts/.c").code, 204);
  TestRegistry restarted(fully_compacted(log));
  EXPECT_EQ(restarted.log.size(), 2);
  EXPECT_EQ(restarted.add("s", avro_body("z"))["id"], "3");
  EXPECT_EQ(restarted.add(":.c:s", avro_body("z"))["id"], "2");
}

TEST_F(Deletion, OnlyAPermanentDeletionRemovesTheConfigAndMode) {
  set_level("s", "NONE");
  set_mode("s", "READWRITE");
  remove("/subjects/s");
  EXPECT_EQ(get("/config/s").code, 200);
  remove("/subjects/s?permanent=true");
  EXPECT_EQ(get("/config/s").code, 40408);
  EXPECT_EQ(get("/mode/s").code, 40409);
}

TEST_F(Deletion, OnlyLiveReferrersBlockADeletion) {
  add("t", referrer_body("T", "R", "s", 1));
  EXPECT_EQ(remove("/subjects/s/versions/1").code, 42206);
  EXPECT_THAT(remove("/subjects/s")["message"], HasSubstr("id 3"));
  remove("/subjects/t");
  EXPECT_EQ(remove("/subjects/s").code, 200);
}

TEST_F(Deletion, ANumberIsNotGivenAgainWhileASoftDeletedSchemaRefersToIt) {
  add("t", referrer_body("T", "R", "s", 1));
  remove("/subjects/t");
  purge("/subjects/s");
  EXPECT_EQ(add("s", avro_body("z"))["version"], "2");
}

TEST_F(Deletion, TombstonesRepeatEverySpellingOfAForeignKey) {
  append({{R"({"subject": "f", "version": 1, "magic": 1, "keytype": "SCHEMA"})",
           R"({"id":9,"schema":"\"int\""})"}});
  purge("/subjects/f/versions/1");
  TestRegistry restarted(fully_compacted(log));
  EXPECT_EQ(restarted.get("/schemas/ids/9").code, 40403);
  EXPECT_EQ(restarted.dump(), dump());
}

}  // namespace
}  // namespace barnabas::registry
