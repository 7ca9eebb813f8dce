#include "broker/partition/disk_watch.h"

#include <gtest/gtest.h>

namespace barnabas::partition {
namespace {

class DiskWatchTest : public testing::Test {
 protected:
  static constexpr Duration kSecond = std::chrono::seconds(1);

  DiskWatchTest() { step(); }
  void step() {
    now_ += kSecond;
    watch_.step(now_, seen_);
  }

  DiskWatch watch_;
  DiskWatch::Observation seen_;
  Instant now_;
};

TEST_F(DiskWatchTest, ALongFlushIsNotStalledWhileItsCallsReturn) {
  for (int i = 0; i < 100; ++i) {
    seen_.flush_wait += kSecond;
    seen_.syncs.completed += 200;
    step();
    EXPECT_EQ(watch_.stalled(), Duration::zero());
  }
}

TEST_F(DiskWatchTest, CheckpointsDoNotExcuseAFlushThatHangs) {
  for (int i = 1; i <= 20; ++i) {
    seen_.flush_wait += kSecond;
    ++seen_.syncs.completed_waiting;
    step();
    EXPECT_EQ(watch_.stalled(), i * kSecond);
  }
  watch_.discount_process_pause();
  step();
  EXPECT_EQ(watch_.stalled(), Duration::zero());
}

TEST_F(DiskWatchTest, AFileJobThatHangsIsNoticedWithoutAnyProducer) {
  while (seen_.file_wait < DiskWatch::kFileJobAllowance + 3 * kSecond) {
    seen_.file_wait += kSecond;
    step();
  }
  EXPECT_EQ(watch_.stalled(), 3 * kSecond);
}

TEST_F(DiskWatchTest, RepeatedSlowSyncsWarnUntilTheyAreOld) {
  seen_.syncs.slowest = DiskWatch::kSlowSync;
  for (size_t i = 0; i < DiskWatch::kSlowSteps; ++i) {
    EXPECT_EQ(watch_.slow_sync(), Duration::zero());
    step();
  }
  EXPECT_EQ(watch_.slow_sync(), DiskWatch::kSlowSync);
  seen_.syncs.slowest = Duration::zero();
  now_ += DiskWatch::kWindow;
  step();
  EXPECT_EQ(watch_.slow_sync(), Duration::zero());
}

}  // namespace
}  // namespace barnabas::partition
