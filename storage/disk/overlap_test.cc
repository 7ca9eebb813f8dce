#include "storage/disk/overlap.h"

#include <gtest/gtest.h>

#include <atomic>
#include <latch>
#include <thread>
#include <utility>
#include <vector>

namespace barnabas::storage {
namespace {

TEST(Overlap, AFastDiskUsesOnlyTheCallersThread) {
  const std::thread::id caller = std::this_thread::get_id();
  std::vector<size_t> order;
  OverlapPool().run(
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
  OverlapPool().run(
      calls.size(),
      [&](size_t i) {
        if (i < kTogether) together.arrive_and_wait();
        ++calls[i];
      },
      [] { return Duration(5000); });
  for (const std::atomic<int>& count : calls) EXPECT_EQ(count.load(), 1);
}

TEST(Overlap, LaterRoundsStartNoThreads) {
  constexpr size_t kTogether = 4;
  for (const int rounds : {10, 100}) {
    OverlapPool pool;
    const std::thread::id caller = std::this_thread::get_id();
    std::atomic<size_t> helpers = 0;
    for (int round = 0; round < rounds; ++round) {
      std::latch together(kTogether);
      const auto call = [&](size_t) {
        thread_local bool counted = false;
        if (std::this_thread::get_id() != caller && !std::exchange(counted, true)) ++helpers;
        together.arrive_and_wait();
      };
      pool.run(kTogether, call, [] { return Duration(5000); });
    }
    EXPECT_EQ(helpers.load(), kTogether - 1);
  }
}

TEST(Overlap, NestedAndConcurrentCallersShareTheHelpers) {
  OverlapPool pool;
  const auto slow = [] { return Duration(5000); };
  std::atomic<int> calls = 0;
  const auto run = [&] {
    pool.run(100, [&](size_t) { pool.run(10, [&](size_t) { ++calls; }, slow); }, slow);
  };
  std::thread other(run);
  run();
  other.join();
  EXPECT_EQ(calls.load(), 2000);
}

}  // namespace
}  // namespace barnabas::storage
