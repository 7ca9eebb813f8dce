#include "tests/simulation/checks/log/sound_batches.h"

#include <gtest/gtest.h>

#include "kafka/records/builder.h"
#include "kafka/records/stamp.h"

namespace barnabas::simulation {
namespace {

std::string batch(const std::string& value, int64_t base, int32_t epoch = 1) {
  kafka::BatchBuilder builder;
  builder.append(1000, std::nullopt, value);
  std::string bytes = builder.finish();
  kafka::stamp(bytes.data(), Offset(base), LeaderEpoch(epoch));
  return bytes;
}

class SoundBatchesTest : public ::testing::Test {
 protected:
  // What is found when the two hold that.
  std::string compare(const std::string& one, const std::string& other) {
    Findings findings;
    SoundBatches check(findings);
    check.holds("t-0", "b1", one);
    check.holds("t-0", "b2", other);
    compared_ = check.compared();
    return findings.text();
  }
  uint64_t compared_ = 0;
  const std::string good_ = batch("a", 0) + batch("b", 1) + batch("c", 2);
};

TEST_F(SoundBatchesTest, EqualReplicasAndShorterOnesAreFine) {
  EXPECT_EQ(compare(good_, good_), "");
  EXPECT_EQ(compared_, 3U);
  EXPECT_EQ(compare(good_, batch("a", 0)), "");
  EXPECT_EQ(compared_, 1U);
}

TEST_F(SoundBatchesTest, TwoTruthsAreReported) {
  EXPECT_NE(compare(good_, batch("a", 0) + batch("x", 1)).find("offset 1"), std::string::npos);
}

TEST_F(SoundBatchesTest, WhatAReaderWouldRefuseIsNoTruth) {
  std::string rotten = good_;
  rotten[65] = static_cast<char>(rotten[65] ^ 1);
  EXPECT_EQ(compare(good_, rotten), "");
  EXPECT_EQ(compared_, 2U);
  EXPECT_EQ(compare(good_, batch("a", 0) + batch("x", 2)), "") << "a base offset that is wrong";
  EXPECT_EQ(compare(good_, batch("a", 0) + batch("x", 1, 3)), "") << "of another epoch";
}

}  // namespace
}  // namespace barnabas::simulation
