#include "storage/disk/overlap.h"

#include <gtest/gtest.h>

#include <atomic>
#include <latch>
#include <thread>
#include <vector>

namespace barnabas::storage {
namespace {

TEST(Overlap, AFastDiskUsesOnlyTheCallersThread) {
  const std::thread::id caller = std::this_thread::get_id();
  std::vector<size_t> order;
  overlap_calls(
      3,
      [&](size_t i) {
        EXPECT_EQ(std::this_thread::get_id(), caller);
        order.push_back(i);
      },
      [] { return Duration(200); });
  EXPECT_EQ(order, (std::vector<size_t>{0, 1, 2}));
}

TEST(Overlap, ASlowDiskHasSeveralCallsOutAndMakesEachOnce) {
  constexpr size_t kTogether = 4;
  std::latch together(kTogether);
  std::vector<std::atomic<int>> calls(1000);
  overlap_calls(
      calls.size(),
      [&](size_t i) {
        if (i < kTogether) together.arrive_and_wait();
        ++calls[i];
      },
      [] { return Duration(5000); });
  for (const std::atomic<int>& count : calls) EXPECT_EQ(count.load(), 1);
}

}  // namespace
}  // namespace barnabas::storage
