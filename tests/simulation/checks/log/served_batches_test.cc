#include "tests/simulation/checks/log/served_batches.h"

#include <gtest/gtest.h>

#include "kafka/records/builder.h"

namespace barnabas::simulation {
namespace {

class ServedBatchesTest : public ::testing::Test {
 protected:
  // Two records, at offsets 0 and 1.
  static std::string batch() {
    kafka::BatchBuilder builder{kafka::BatchOptions()};
    builder.append(0, std::nullopt, "a");
    builder.append(0, std::nullopt, "b");
    return builder.finish();
  }
  std::string serve(const std::string& bytes, int64_t position, int64_t high_watermark) {
    const bool sound = check_.served("t-0", Offset(position), Offset(high_watermark),
                                     *kafka::BatchView::parse(bytes));
    EXPECT_EQ(sound, !findings_.any());
    return findings_.text();
  }
  Findings findings_;
  ServedBatches check_{findings_};
};

TEST_F(ServedBatchesTest, AcceptsABatchThatHoldsWhatWasAskedFor) {
  EXPECT_EQ(serve(batch(), 0, 2), "");
  EXPECT_EQ(serve(batch(), 1, 2), "");
}

TEST_F(ServedBatchesTest, ReportsADamagedBatch) {
  std::string bytes = batch();
  bytes.back() ^= 1;
  EXPECT_NE(serve(bytes, 0, 2).find("I42"), std::string::npos);
}

TEST_F(ServedBatchesTest, ReportsAGap) {
  std::string bytes = batch();
  bytes[7] = 5;  // the base offset
  EXPECT_NE(serve(bytes, 4, 9).find("I40 no record is left out"), std::string::npos);
}

TEST_F(ServedBatchesTest, ReportsWhatIsNotCommitted) {
  EXPECT_NE(serve(batch(), 0, 1).find("I38"), std::string::npos);
}

TEST_F(ServedBatchesTest, ReportsALogThatCannotBeRead) {
  EXPECT_TRUE(check_.readable("t-0", absl::OkStatus()));
  EXPECT_FALSE(check_.readable("t-0", absl::DataLossError("no")));
  EXPECT_NE(findings_.text().find("I42 what is stored"), std::string::npos);
}

TEST_F(ServedBatchesTest, OnlyWhatWasDeletedIsOutOfRange) {
  check_.out_of_range("t-0", Offset(5), Offset(6));
  EXPECT_FALSE(findings_.any());
  check_.out_of_range("t-0", Offset(5), Offset(5));
  EXPECT_NE(findings_.text().find("I40 what was read once"), std::string::npos);
}

}  // namespace
}  // namespace barnabas::simulation
