#include "broker/share/service/key_scan.h"

#include <gtest/gtest.h>

#include <string>

#include "kafka/records/builder.h"

namespace barnabas::share {
namespace {

// Two batches of five offsets: the keys "a", "", none and "a", and a gap before the last.
ScanJob two_batches_to_scan(kafka::Codec codec, bool damages_first = false) {
  ScanJob job{.bytes = {}, .batches = {}, .end = 10, .enough = 100, .most = 100};
  std::string bytes;
  for (const int64_t first : {0, 5}) {
    kafka::BatchBuilder builder({.base_offset = Offset{first}, .codec = codec});
    builder.append_at(0, 1, "a", "v");
    builder.append_at(1, 1, "", "v");
    builder.append_at(2, 1, std::nullopt, "v");
    builder.append_at(4, 1, "a", "v");
    bytes += builder.finish();
    job.batches.push_back({.first = first, .end = first + 5, .removed = 1});
  }
  if (damages_first) bytes[kafka::kBatchHeaderSize] ^= 0x55;
  job.bytes = Buffer::own(std::move(bytes));
  return job;
}

TEST(KeyScan, ReadsKeysAndLeavesOutGapsAndHiddenBatches) {
  for (const auto codec : {kafka::Codec::kNone, kafka::Codec::kZstd}) {
    ScanJob job = two_batches_to_scan(codec);
    job.batches[1].deliverable = false;
    const KeyScan scan = scan_keys(job);
    EXPECT_EQ(scan.end, 10);
    ASSERT_EQ(scan.records.size(), 4u);
    EXPECT_EQ(scan.records[3].offset, 4);
    EXPECT_EQ(scan.records[3].removed, 1);
    EXPECT_EQ(scan.records[0].key, scan.records[3].key);
    EXPECT_GT(scan.records[1].key, kUnknownKey) << "an empty key is a key";
    EXPECT_EQ(scan.records[2].key, kNoKey);
  }
}

TEST(KeyScan, EndsAtItsLimits) {
  ScanJob job = two_batches_to_scan(kafka::Codec::kGzip);
  job.from = 1;
  job.enough = 1;
  EXPECT_EQ(scan_keys(job).end, 5);
  job.most = 2;
  EXPECT_EQ(scan_keys(job).end, 4);
  job.end = 2;
  EXPECT_EQ(scan_keys(job).records.size(), 1u);
}

TEST(KeyScan, EndsWithAnUnreadableBatchWhoseKeysAreUnknown) {
  const KeyScan scan = scan_keys(two_batches_to_scan(kafka::Codec::kZstd, /*damages_first=*/true));
  EXPECT_EQ(scan.end, 5);
  ASSERT_EQ(scan.records.size(), 5u);
  for (const KeyScan::Record& record : scan.records) EXPECT_EQ(record.key, kUnknownKey);
}

}  // namespace
}  // namespace barnabas::share
