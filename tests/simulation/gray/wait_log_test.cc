#include "tests/simulation/gray/wait_log.h"

#include <gtest/gtest.h>

#include <string>

namespace barnabas::simulation {
namespace {

class WaitLogTest : public ::testing::Test {
 protected:
  static Instant at(int64_t ms) { return Instant(std::chrono::milliseconds(ms)); }

  void run(int count, int64_t ms_each) {
    for (int i = 0; i < count; ++i) {
      log_.begin(at(now_ms_));
      now_ms_ += ms_each;
      log_.end(at(now_ms_));
    }
  }
  std::string complaint_since(int64_t ms) const {
    return log_.complaint(at(ms), at(now_ms_), std::chrono::milliseconds(10),
                          std::chrono::seconds(1));
  }

  WaitLog log_;
  int64_t now_ms_ = 0;
};

TEST_F(WaitLogTest, OnlyThePartOfAStallThatLiesInTheWindowCounts) {
  run(1, 5000);
  run(40, 10);
  EXPECT_EQ(complaint_since(4500), "");
  EXPECT_EQ(complaint_since(4000), "one waited for 1000 ms");
}

TEST_F(WaitLogTest, I69_ReportsAnOperationThatNeverEnds) {
  run(40, 10);
  log_.begin(at(now_ms_));
  now_ms_ += 2000;
  EXPECT_EQ(complaint_since(0), "one waited for 2000 ms");
}

TEST_F(WaitLogTest, I69_ReportsSlowOperations) {
  run(38, 10);
  run(2, 11);
  EXPECT_EQ(complaint_since(0), "");
  run(1, 11);
  EXPECT_EQ(complaint_since(0), "p95 is 11000 us, and may be 10000 us");
}

TEST_F(WaitLogTest, I69_ReportsAClientThatHasStopped) {
  run(40, 10);
  now_ms_ += 2000;
  EXPECT_EQ(complaint_since(400), "no operation ran");
}

}  // namespace
}  // namespace barnabas::simulation
