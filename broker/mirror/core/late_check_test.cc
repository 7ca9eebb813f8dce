#include <absl/strings/str_cat.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>
#include <string>
#include <vector>

#include "broker/mirror/core/late_records.h"
#include "broker/mirror/core/late_schemas.h"
#include "kafka/records/builder.h"
#include "kafka/records/marker.h"

namespace barnabas::mirror {
namespace {

using testing::HasSubstr;

// Each entry takes one offset and one batch.
struct SmallLog {
  struct Entry {
    std::string key;
    std::optional<std::string> value;
    int64_t timestamp = 1000;
    bool is_marker = false;
  };

  Offset end() const { return Offset{std::ssize(entries)}; }
  std::string read(Offset from, int64_t count) const {
    std::string out;
    for (Offset at = from; at < end() && count-- > 0; at = at.next()) {
      const Entry& entry = entries[static_cast<size_t>(at.value())];
      kafka::BatchBuilder builder({.base_offset = at, .codec = codec});
      builder.append(entry.timestamp, entry.key, entry.value);
      std::string batch = entry.is_marker
                              ? kafka::marker_batch({ProducerId{1}, ProducerEpoch{0}, true, 0}, 0)
                              : builder.finish();
      for (size_t i = 0; i < 8; ++i) batch[i] = static_cast<char>(at.value() >> (56 - 8 * i));
      out += batch;
    }
    return out;
  }
  LocalLog as_local() const {
    return {start, end(), is_compacted,
            [this](Offset from) -> absl::StatusOr<Buffer> { return Buffer::own(read(from, 10)); },
            [this](int64_t timestamp) -> absl::StatusOr<Offset> {
              for (Offset at = start; at < end(); at = at.next()) {
                const Entry& entry = entries[static_cast<size_t>(at.value())];
                if (!entry.is_marker && entry.timestamp >= timestamp) return at;
              }
              return kNoOffset;
            }};
  }

  std::vector<Entry> entries{};
  Offset start{0};
  LeaderEpoch epoch{0};
  bool is_compacted = false;
  kafka::Codec codec = kafka::Codec::kNone;
};

class LateCheckTest : public testing::Test {
 protected:
  // Both logs have one copied record, and the local one the marker after it.
  void promote(const SmallLog::Entry& copied) {
    source = local = {.entries = {copied}};
    local.entries.push_back({"", "", 0, /*is_marker=*/true});
  }
  LateFinding round(LateCheck& check) {
    const std::optional<Offset> from = check.saw_end(source.epoch, source.end())
                                           ? check.saw_start(source.start, local.as_local())
                                           : std::nullopt;
    if (from.has_value()) {
      EXPECT_TRUE(check.examine(*from, source.read(*from, 2000), local.as_local()).ok());
    }
    return check.finding();
  }
  static SmallLog::Entry schema(const std::string& subject, int32_t id, const std::string& text) {
    const registry::Record record = registry::schema_record(
        subject, 1, {id, {.text = std::make_shared<const std::string>(text)}});
    return {record.key, record.value};
  }

  SmallLog source, local;
};

TEST_F(LateCheckTest, ALateRecordIsReportedUntilTheSourceDeletesIt) {
  promote({"k", "v"});
  LateRecords check(Offset{1});
  EXPECT_EQ(round(check).records, 0);
  source.entries.push_back({"", "", 0, /*is_marker=*/true});
  EXPECT_EQ(round(check).records, 0);
  source.entries.push_back({"k", "v"});
  EXPECT_THAT(round(check).problem, HasSubstr("up to 1 record from offset 2"));
  source.entries.push_back({"k", "w"});
  EXPECT_EQ(round(check).records, 2);
  source.start = source.end();
  EXPECT_EQ(round(check).records, 0);
}

TEST_F(LateCheckTest, AReversalEndsTheFindingEvenIfTheLogIsNeverSeenShorter) {
  promote({"k", "v"});
  LateRecords check(Offset{1});
  source.entries.push_back({"stray", "v"});
  local.entries.push_back({"new", "v"});
  EXPECT_EQ(round(check).records, 1);
  source.entries = local.entries;
  source.epoch = LeaderEpoch{1};
  EXPECT_EQ(round(check).records, 0);
}

TEST_F(LateCheckTest, ARecordThatThisClusterMayHaveDeletedIsNotLate) {
  for (const bool is_compacted : {false, true}) {
    promote({"k", "v"});
    local.entries.push_back({"", "", 0, /*is_marker=*/true});  // in place of the first one
    local.entries.push_back({"k", "second", 3000});
    source.entries.push_back({"k", "first", 2000});
    source.entries.push_back(local.entries.back());
    local.is_compacted = is_compacted;
    local.start = Offset{is_compacted ? 0 : 3};
    LateRecords check(Offset{1});
    EXPECT_EQ(round(check).records, 0) << is_compacted;
    source.entries.push_back({"k", "late", 4000});
    EXPECT_EQ(round(check).records, 1) << is_compacted;
  }
}

TEST_F(LateCheckTest, AFindingInACompactedTopicEndsOnceTheSourceHasCaughtUp) {
  promote({"k", "v"});
  local.is_compacted = true;
  local.entries.push_back({"k", "second", 3000});
  source.entries.push_back({"k", "compacted here", 2000});
  LateRecords check(Offset{1});
  EXPECT_EQ(round(check).records, 1);
  source.entries.push_back(local.entries.back());
  EXPECT_EQ(round(check).records, 0);
}

// The way back leaves out markers, lags, and repeats records after a crash.
TEST_F(LateCheckTest, RecordsThatAreCopiedBackAreNotLateButOneAmongThemIs) {
  for (uint32_t seed = 0; seed < 20; ++seed) {
    std::mt19937 random(seed);
    promote({"k", "v"});
    source.codec = seed % 2 == 0 ? kafka::Codec::kLz4 : kafka::Codec::kNone;
    std::optional<LateRecords> check(std::in_place, Offset{1});
    size_t copied = 2;
    int64_t now = 2000;
    for (int step = 0; step < 20; ++step) {
      for (auto count = random() % 12; count > 0; --count) {
        now += 10;
        local.entries.push_back({"k", absl::StrCat(now), now - static_cast<int64_t>(random() % 50),
                                 /*is_marker=*/random() % 3 == 0});
      }
      if (random() % 5 == 0 && copied > 4) copied -= 2;
      for (auto count = random() % 14; count > 0 && copied < local.entries.size(); --count) {
        if (!local.entries[copied++].is_marker) source.entries.push_back(local.entries[copied - 1]);
      }
      if (random() % 6 == 0) check.emplace(Offset{1});  // a new leader
      ASSERT_EQ(round(*check).problem, "") << seed;
    }
    source.entries.push_back({"k", "late", now});
    source.entries.push_back(source.entries[source.entries.size() - 2]);
    EXPECT_EQ(round(*check).records, 2) << seed;
  }
}

TEST_F(LateCheckTest, ADamagedOrPartialResponseDecidesNothing) {
  promote({"k", "v"});
  source.entries.push_back({"k", "late"});
  const std::string whole = source.read(Offset{1}, 1);
  LateRecords check(Offset{1});
  check.saw_end(source.epoch, source.end());
  for (size_t size = 0; size < whole.size(); ++size) {
    EXPECT_FALSE(check.examine(Offset{1}, whole.substr(0, size), local.as_local()).ok());
  }
  std::string damaged = whole;
  damaged.back() ^= 1;
  EXPECT_FALSE(check.examine(Offset{1}, damaged, local.as_local()).ok());
  EXPECT_EQ(round(check).records, 1);
}

TEST_F(LateCheckTest, ALateSchemaIsReportedUntilItIsImported) {
  promote(schema("a", 1, R"("int")"));
  LateSchemas check(Offset{1});
  source.entries.push_back({R"({"keytype":"NOOP","magic":0})", std::nullopt});
  source.entries.push_back(schema("shares-an-id", 1, R"("int")"));
  EXPECT_EQ(round(check).records, 0);
  source.entries.push_back(schema("b", 2, R"({ "type": "array", "items": "long" })"));
  EXPECT_THAT(round(check).problem, HasSubstr("id 2 of subject 'b'"));
  local.entries.push_back(schema("b", 2, R"({"type":"array","items":"long"})"));
  EXPECT_EQ(round(check).records, 0);
}

TEST_F(LateCheckTest, S114_AnIdWithTwoSchemasIsReportedUntilTheSourceDeletesItsOwn) {
  promote(schema("a", 1, R"("int")"));
  LateSchemas check(Offset{1});
  local.entries.push_back(schema("ours", 2, R"("long")"));
  source.entries.push_back(schema(":.other:theirs", 2, R"("string")"));
  EXPECT_EQ(round(check).collision, "");
  source.entries.push_back(schema("theirs", 2, R"("string")"));
  EXPECT_THAT(round(check).collision, HasSubstr("id 2 of subject 'theirs'"));
  source.entries.push_back({source.entries.back().key, std::nullopt});
  EXPECT_EQ(round(check).collision, "");
}

}  // namespace
}  // namespace barnabas::mirror
