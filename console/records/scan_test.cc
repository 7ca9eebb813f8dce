#include "console/records/scan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "common/random.h"
#include "console/records/cursor.h"
#include "kafka/records/builder.h"

namespace barnabas::console {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

// Partitions in memory, fetched as from a broker.
class FakeTopic {
 public:
  struct Record {
    int64_t timestamp;
    std::string value;
  };

  void append(int32_t partition, const std::vector<Record>& records, int64_t gap = 0,
              kafka::Codec codec = kafka::Codec::kNone) {
    Log& log = logs_[partition];
    kafka::BatchBuilder builder({.base_offset = Offset(log.end + gap), .codec = codec});
    for (const Record& record : records) builder.append(record.timestamp, "key", record.value);
    log.end += gap + std::ssize(records);
    log.batches[log.end] = builder.finish();
  }
  int64_t end(int32_t partition) { return logs_[partition].end; }

  std::vector<ScanRange> ranges(bool backward) const {
    std::vector<ScanRange> out;
    for (const auto& [id, log] : logs_) out.push_back({id, 0, log.end, backward ? log.end : 0});
    return out;
  }

  client::Result<ScanResult> scan(std::vector<ScanRange>& ranges, const ScanOptions& options) {
    return console::scan(ranges, options,
                         [&](int32_t partition, int64_t offset,
                             int32_t max_bytes) -> client::Result<client::FetchedBatches> {
                           if (errors.contains(partition)) {
                             return client::problem_of(errors[partition], "", "read", "");
                           }
                           const Log& log = logs_.at(partition);
                           client::FetchedBatches out{kafka::ErrorCode::kNone, "", log.end};
                           for (auto batch = log.batches.upper_bound(offset);
                                batch != log.batches.end() && batch->first <= stable_end &&
                                std::ssize(out.batches) < max_bytes;
                                ++batch) {
                             out.batches += batch->second;
                           }
                           return out;
                         });
  }

  std::map<int32_t, kafka::ErrorCode> errors;
  int64_t stable_end = INT64_MAX;

 private:
  struct Log {
    std::map<int64_t, std::string> batches;  // by next offset
    int64_t end = 0;
  };
  std::map<int32_t, Log> logs_;
};

std::vector<std::string> values_of(const client::Result<ScanResult>& result) {
  std::vector<std::string> values;
  for (const ScannedRecord& record : result.value().records) values.push_back(record.value->prefix);
  return values;
}

TEST(Scan, PagingReturnsEveryMatchOnceInOffsetOrder) {
  for (uint64_t seed = 0; seed < 200; ++seed) {
    const auto random = seeded_random(seed);
    ScanOptions options{.backward = random->chance(50), .limit = 1 + random->below(12)};
    options.max_fetched_bytes = random->chance(50) ? 1 : kMaxFetchedBytes;
    const bool filtered = random->chance(50);
    if (filtered) options.filter = *RecordFilter::create("HIT", false, RecordFilter::Field::kValue);
    FakeTopic topic;
    std::map<int32_t, std::vector<int64_t>> expected;
    for (uint64_t batches = random->below(40); batches > 0; --batches) {
      const auto partition = static_cast<int32_t>(random->below(4));
      const auto gap = static_cast<int64_t>(random->chance(20) ? random->below(5000) : 0);
      std::vector<FakeTopic::Record> records(1 + random->below(5));
      int64_t offset = topic.end(partition) + gap;
      for (FakeTopic::Record& record : records) {
        const bool hit = random->chance(30);
        record = {static_cast<int64_t>(random->below(20)),
                  std::string(random->below(4000), '.') + (hit ? "hit" : "")};
        if (hit || !filtered) expected[partition].push_back(offset);
        ++offset;
      }
      topic.append(partition, records, gap,
                   random->chance(20) ? kafka::Codec::kLz4 : kafka::Codec::kNone);
    }
    std::map<int32_t, std::vector<int64_t>> seen;
    std::vector<ScanRange> ranges = topic.ranges(options.backward);
    for (int pages = 0;; ++pages) {
      ASSERT_LT(pages, 50'000) << "seed " << seed;
      const auto page = topic.scan(ranges, options);
      ASSERT_LE(page.value().records.size(), options.limit);
      for (const auto& record : page.value().records)
        seen[record.partition].push_back(record.offset);
      if (!page.value().more) break;
    }
    if (options.backward) {
      for (auto& [partition, offsets] : seen) std::ranges::reverse(offsets);
    }
    ASSERT_EQ(seen, expected) << "seed " << seed;
  }
}

TEST(Scan, MergesPartitionsByTime) {
  FakeTopic topic;
  topic.append(0, {{1, "a"}, {4, "d"}, {5, "e"}});
  topic.append(1, {{2, "b"}, {3, "c"}, {6, "f"}});
  auto ranges = topic.ranges(false);
  EXPECT_THAT(values_of(topic.scan(ranges, {.limit = 4})), ElementsAre("a", "b", "c", "d"));
  ranges = topic.ranges(true);
  EXPECT_THAT(values_of(topic.scan(ranges, {.backward = true, .limit = 3})),
              ElementsAre("f", "e", "d"));
}

TEST(Scan, LargeRecordsAreShortenedAndEndThePageEarly) {
  FakeTopic topic;
  for (int i = 0; i < 30; ++i) topic.append(0, {{i, std::string(1 << 20, 'x')}});
  auto ranges = topic.ranges(true);
  const auto page =
      topic.scan(ranges, {.backward = true, .value_bytes = 8, .max_fetched_bytes = 1});
  EXPECT_LT(page.value().fetched_bytes, 8 << 20);
  EXPECT_TRUE(page.value().more);
  EXPECT_EQ(ranges[0].position, 30 - std::ssize(page.value().records));
  const ScannedRecord& newest = page.value().records.at(0);
  EXPECT_EQ(newest.offset, 29);
  EXPECT_EQ(newest.value->prefix, "xxxxxxxx");
  EXPECT_EQ(newest.value->size, 1U << 20);
}

TEST(Scan, ReadsOnlySoManyPartitions) {
  FakeTopic topic;
  for (int32_t partition = 0; partition < 100; ++partition) topic.append(partition, {{1, "a"}});
  auto ranges = topic.ranges(false);
  const auto page = topic.scan(ranges, {.limit = 100});
  EXPECT_EQ(page.value().visited, kMaxScannedPartitions);
  EXPECT_TRUE(page.value().more);
}

TEST(Scan, StopsAtAnOpenTransactionInBothDirections) {
  FakeTopic topic;
  topic.append(0, {{1, "stable"}});
  topic.append(0, {{2, "open"}, {3, "open"}, {4, "open"}});
  topic.stable_end = 1;
  for (const bool backward : {false, true}) {
    auto ranges = topic.ranges(backward);
    const auto page = topic.scan(ranges, {.backward = backward, .limit = 2});
    EXPECT_THAT(values_of(page), ElementsAre("stable"));
    EXPECT_THAT(page.value().notes, ElementsAre(HasSubstr("open transaction")));
    EXPECT_EQ(ranges[0].unstable_from, 1);
    EXPECT_FALSE(page.value().more);
  }
}

TEST(Scan, AFailedPartitionIsANoteAndADenialAProblem) {
  FakeTopic topic;
  topic.append(0, {{1, "a"}});
  topic.append(1, {{2, "b"}});
  topic.errors[0] = kafka::ErrorCode::kLeaderNotAvailable;
  auto ranges = topic.ranges(false);
  const auto page = topic.scan(ranges, {});
  EXPECT_THAT(values_of(page), ElementsAre("b"));
  EXPECT_THAT(page.value().notes, ElementsAre(HasSubstr("LEADER_NOT_AVAILABLE")));
  topic.errors[0] = kafka::ErrorCode::kTopicAuthorizationFailed;
  EXPECT_FALSE(topic.scan(ranges, {}).has_value());
}

TEST(Cursor, SurvivesItsTextAndRejectsOtherText) {
  const Cursor cursor{2, {{0, INT64_MAX}, {3, client::kAtEnd}}};
  EXPECT_EQ(parse_cursor(to_text(cursor)), cursor);
  for (const char* text : {"", "x", "0,", "0,1", "0,1:", "0,1:-2", "0,1:9223372036854775808"}) {
    EXPECT_EQ(parse_cursor(text), std::nullopt) << text;
  }
}

}  // namespace
}  // namespace barnabas::console
