#include "cli/commands/log/txn_index_check.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "kafka/records/builder.h"
#include "kafka/records/marker.h"
#include "kafka/records/stamp.h"
#include "storage/testing/memory_disk.h"

namespace barnabas::cli {
namespace {

// Producer 7 commits offset 0 (marker 1), and aborts offset 2 (marker 3).
std::string problems_with(const std::string& index, bool stopped_cleanly) {
  storage::MemoryDisk disk;
  EXPECT_TRUE(disk.make_directories("/d/t-0/..").ok());
  const std::string stem = "/d/t-0/00000000000000000000";
  EXPECT_TRUE(storage::replace_file(disk, stem + ".txnindex", index).ok());
  if (stopped_cleanly) {
    EXPECT_TRUE(storage::replace_file(disk, "/d/t-0/../.kafka_cleanshutdown", "").ok());
  }
  TxnIndexCheck check;
  for (int64_t offset = 0; offset < 4; ++offset) {
    kafka::BatchBuilder data({.transactional = true, .producer_id = ProducerId{7}});
    data.append(1, "k", "v");
    std::string batch =
        offset % 2 == 0 ? data.finish()
                        : kafka::marker_batch({ProducerId{7}, ProducerEpoch{0}, offset == 1, 0}, 1);
    kafka::stamp(batch.data(), Offset{offset}, LeaderEpoch{0});
    check.see(*kafka::BatchView::parse(batch));
  }
  std::string reasons;
  for (const LogDamage& damage : check.check(disk, {"/d/t-0", {"00000000000000000000.log"}})) {
    reasons += damage.reason;
  }
  return reasons;
}

std::string index_entry(int64_t producer, int64_t first, int64_t last) {
  return storage::txn_index_entry({ProducerId{producer}, Offset{first}, Offset{last}, Offset{4}});
}

TEST(TxnIndexCheck, NamesEntriesThatContradictTheLog) {
  using testing::HasSubstr;
  EXPECT_EQ(problems_with(index_entry(7, 2, 3), true), "");
  EXPECT_THAT(problems_with(index_entry(8, 2, 3), true), HasSubstr("another producer id"));
  EXPECT_THAT(problems_with(index_entry(7, 0, 3), true), HasSubstr("begins at another offset"));
  EXPECT_THAT(problems_with(index_entry(7, 0, 1), false), HasSubstr("no ABORT marker"));
  EXPECT_THAT(problems_with(index_entry(7, 2, 3).substr(0, 20), true), HasSubstr("cut off"));
}

TEST(TxnIndexCheck, MissesEntriesOnlyAfterACleanStop) {
  EXPECT_EQ(problems_with("", false), "");
  EXPECT_THAT(problems_with("", true), testing::HasSubstr("not listed"));
}

}  // namespace
}  // namespace barnabas::cli
