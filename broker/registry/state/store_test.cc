#include "broker/registry/state/store.h"

#include <absl/strings/str_cat.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <malloc.h>

#include <ctime>
#include <random>
#include <vector>

namespace barnabas::registry {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

Record version_record(const std::string& subject, int32_t number, int32_t id,
                      const std::string& text) {
  return schema_record(subject, number, {id, {.text = std::make_shared<const std::string>(text)}});
}

class StoreTest : public testing::Test {
 protected:
  void replay(const Record& record) {
    const absl::Status status = store.replay(record.key, record.value);
    ASSERT_TRUE(status.ok()) << status;
  }
  void replay(const char* key, std::optional<std::string> value) { replay({key, value}); }
  // Returns the repairs, and checks that they leave none to do.
  Records repair() {
    const Records repairs = store.repairs();
    for (const Record& record : repairs) replay(record);
    EXPECT_THAT(store.repairs(), ElementsAre());
    return repairs;
  }

  Store store;
};

TEST(RecordFormat, KeysAndValuesAreSpelledAsConfluentSpellsThem) {
  const Definition definition{.text = std::make_shared<const std::string>("\"int\""),
                              .references = {{"n", "t", 2}},
                              .guid = "g"};
  EXPECT_EQ(schema_record("s", 1, {7, definition}),
            (Record{R"({"keytype":"SCHEMA","subject":"s","version":1,"magic":1})",
                    R"({"subject":"s","version":1,"id":7,"guid":"g","schemaType":"AVRO",)"
                    R"("references":[{"name":"n","subject":"t","version":2}],)"
                    R"("schema":"\"int\"","deleted":false})"}));
  EXPECT_EQ(mode_record("", Mode::kImport),
            (Record{R"({"keytype":"MODE","subject":null,"magic":0})", R"({"mode":"IMPORT"})"}));
  EXPECT_EQ(delete_subject_record("s", 3),
            (Record{R"({"keytype":"DELETE_SUBJECT","subject":"s","magic":0})",
                    R"({"subject":"s","version":3})"}));
  EXPECT_EQ(highest_id_record(".", 9),
            (Record{R"({"keytype":"NOOP","subject":":.:","magic":0})", R"({"highestId":9})"}));
}

TEST(RecordFormat, TheGuidIsTheMd5OfTheText) {
  // RFC 1321 lists this digest.
  EXPECT_EQ(compute_guid({.text = std::make_shared<const std::string>("abc")}),
            "90015098-3cd2-4fb0-d696-3f7d28e17f72");
}

TEST_F(StoreTest, ReplayToleratesUnknownKeyTypesFieldsAndSchemas) {
  replay(R"({"keytype":"NOOP","magic":0})", std::nullopt);
  replay(R"({"keytype":"ASSOC","x":[1]})", "not JSON");
  replay(R"({"magic":0,"version":1,"subject":"s","keytype":"SCHEMA","seq":4})",
         R"({"id":3,"schemaType":"XML","schema":"<a/>","ts":5,"references":null,"guid":"ABC"})");
  replay(R"({"keytype":"CONFIG","subject":null,"magic":0})",
         R"({"compatibilityLevel":"FULL","later":{}})");
  EXPECT_EQ(*store.find("s", 1)->definition.text, "<a/>");
  EXPECT_EQ(store.with_guid("abc").size(), 1);
  EXPECT_STREQ(store.config("")->level().name, "FULL");
}

TEST_F(StoreTest, AnUnreadableRecordIsReportedAndChangesNothing) {
  const Record good = version_record("s", 1, 1, "a");
  replay(good);
  const Record bad[] = {
      {"", "{}"},
      {"[]", "{}"},
      {R"({"subject":"s"})", "{}"},
      {R"({"keytype":"SCHEMA","subject":"s"})", std::nullopt},
      {good.key, "{"},
      {good.key, R"({"schema":"b"})"},
      {good.key, R"({"id":4294967296,"schema":"b"})"},
      {good.key, R"({"id":2,"schema":"b","references":[{}]})"},
      {good.key, R"({"id":2,"schema":"b","deleted":"yes"})"},
      {R"({"keytype":"CONFIG"})", R"({"compatibilityLevel":"SIDEWAYS"})"},
      {R"({"keytype":"MODE"})", R"({"mode":"LATER"})"},
      {R"({"keytype":"DELETE_SUBJECT","subject":"s"})", "{}"},
  };
  for (const auto& [key, value] : bad) {
    const absl::Status status = store.replay(key, value);
    EXPECT_TRUE(absl::IsDataLoss(status)) << key << value.value_or("");
    EXPECT_THAT(std::string(status.message()), HasSubstr(key));
  }
  EXPECT_EQ(store.latest_live("s")->id, 1);
  EXPECT_EQ(store.totals().settings, 0);
  EXPECT_THAT(store.repairs(), ElementsAre());
}

TEST_F(StoreTest, ATextIsKeptOnceAndGoesWithItsLastVersion) {
  const Record first = version_record("a", 1, 1, std::string(1000, 'x'));
  const Record second = version_record(":.c:b", 1, 5, std::string(1000, 'x'));
  replay(first);
  replay(second);
  EXPECT_EQ(store.find("a", 1)->definition.text, store.find(":.c:b", 1)->definition.text);
  EXPECT_LT(store.totals().bytes, 1100);
  replay({first.key, std::nullopt});
  EXPECT_EQ(store.with_text(std::string(1000, 'x')).size(), 1);
  replay({second.key, std::nullopt});
  EXPECT_EQ(store.totals().bytes, 0);
  EXPECT_EQ(store.totals().subjects, 0);
}

TEST_F(StoreTest, ASubjectsDeletionSparesVersionsThatAreWrittenAfterIt) {
  replay(version_record("s", 1, 1, "a"));
  replay(version_record("s", 2, 2, "b"));
  replay(delete_subject_record("s", 2));
  EXPECT_EQ(store.latest_live("s"), nullptr);
  replay(version_record("s", 1, 1, "a"));
  EXPECT_EQ(store.latest_live("s")->number, 1);
}

TEST_F(StoreTest, RepairsSaveASoftDeletionThatCompactionWouldUndo) {
  replay(version_record("s", 2, 2, "b"));
  replay(delete_subject_record("s", 2));
  replay(delete_subject_record("s", 1));
  EXPECT_THAT(repair(), ElementsAre(store.find("s", 2)->soft_deletion()));
}

TEST_F(StoreTest, RepairsSaveTheHighestIdThatAForeignRegistryDeleted) {
  const Record record = version_record(":.c:s", 1, 9, "a");
  replay(record);
  replay({record.key, std::nullopt});
  EXPECT_THAT(repair(), ElementsAre(highest_id_record(".c", 9)));
}

TEST_F(StoreTest, RepairsRemoveAKeyWhoseTombstoneHadAnotherSpelling) {
  const Record record = version_record("s", 1, 1, "a");
  replay(version_record("t", 1, 2, "b"));
  replay(record);
  replay(R"({"subject":"s","version":1,"magic":1,"keytype":"SCHEMA"})", std::nullopt);
  EXPECT_EQ(store.find("s", 1), nullptr);
  EXPECT_THAT(repair(), ElementsAre(Record{record.key, std::nullopt}));
}

TEST_F(StoreTest, ClearingASubjectDropsItsSoftDeletedVersionsOnly) {
  const Record cleared = version_record("s", 1, 1, "a");
  for (const Record& record :
       {cleared, version_record("s", 2, 2, "b"), version_record("s2", 1, 3, "c"),
        delete_subject_record("s", 1), delete_subject_record("s2", 1)}) {
    replay(record);
  }
  replay(R"({"keytype":"CLEAR_SUBJECT","subject":"s","magic":0})", R"({"subject":"s"})");
  EXPECT_EQ(store.versions("s").size(), 1);
  EXPECT_EQ(store.versions("s2").size(), 1);
  EXPECT_THAT(repair(), ElementsAre(Record{cleared.key, std::nullopt}));
}

TEST_F(StoreTest, S114_EveryContextContinuesAfterAGapThatTheRepairsSave) {
  replay(version_record("s", 1, 7, "a"));
  replay(version_record(":.c:s", 1, 5'000'000, "a"));
  store.end_copy(0);
  const auto last_ids = [&] {
    return std::vector{store.last_id("."), store.last_id(".c"), store.last_id(".new")};
  };
  EXPECT_THAT(last_ids(), ElementsAre(1'000'007, 6'000'000, 1'000'000));
  // One record at a time, as if a broker had failed in between.
  for (int left = 3; left > 0; --left) {
    ASSERT_TRUE(store.has_unrecorded_gap());
    replay(store.repairs().front());
    EXPECT_THAT(last_ids(), ElementsAre(1'000'007, 6'000'000, 1'000'000));
  }
  EXPECT_FALSE(store.has_unrecorded_gap());
  replay(version_record("s", 2, 1'000'008, "b"));
  EXPECT_EQ(store.last_id("."), 1'000'008);
  EXPECT_THAT(store.repairs(), ElementsAre());
}

// The sites promote in turn, with or without a change in between.
TEST_F(StoreTest, S114_EachPromotionLeavesTheSourceAGapWithoutOverflow) {
  for (uint32_t seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    store = Store();
    const auto distance = static_cast<int32_t>(1000 + random() % 9'000'000);
    replay(version_record("s", 1, seed % 2 == 0 ? distance : INT32_MAX - distance, "a"));
    for (int promotion = 0; promotion < 5; ++promotion) {
      const int64_t theirs = store.last_id(".");
      store.end_copy(static_cast<int64_t>(random()));
      const int32_t ours = store.last_id(".");
      ASSERT_GE(ours - theirs, std::min<int64_t>(Store::kIdGap, (INT32_MAX - theirs) / 2)) << seed;
      ASSERT_LT(ours, INT32_MAX) << seed;
      if (random() % 2 == 0) repair();
      ASSERT_EQ(store.last_id("."), ours) << seed;
    }
  }
}

TEST_F(StoreTest, TenThousandSchemasLoadInASecondAndFiftyMebibytes) {
  std::string fields;
  while (fields.size() < 1000) fields += R"({"name":"some_field","type":["null","string"]},)";
  Records records;
  for (int i = 1; i <= 10'000; ++i) {
    records.push_back(version_record(absl::StrCat("topic-", i / 4, "-value"), 1 + i % 4, i,
                                     absl::StrCat(fields, i)));
  }
  const size_t bytes_before = mallinfo2().uordblks;
  const std::clock_t start = std::clock();
  for (const Record& record : records) replay(record);
  const auto milliseconds = (std::clock() - start) * 1000 / CLOCKS_PER_SEC;
  const size_t bytes = mallinfo2().uordblks - bytes_before;
  RecordProperty("cpu_milliseconds", milliseconds);
  RecordProperty("bytes", bytes);
  EXPECT_EQ(store.totals().versions, 10'000);
  EXPECT_LT(bytes, 50 << 20);
#if defined(NDEBUG) && !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)
  EXPECT_LT(milliseconds, 1000);
#endif
}

}  // namespace
}  // namespace barnabas::registry
