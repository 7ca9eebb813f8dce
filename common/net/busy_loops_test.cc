#include "common/net/busy_loops.h"

#include <gtest/gtest.h>

#include <ctime>
#include <future>

#include "common/net/event_loop.h"

namespace barnabas {
namespace {

// Whether a loop counts as busy while one task uses this much CPU and then blocks.
bool is_busy_after(Duration cpu) {
  LoopThread thread("watched");
  BusyLoops loops({&thread.loop()});
  std::promise<void> begun, go, spun, release;
  loops.check();
  thread.loop().post([&] {
    begun.set_value();
    go.get_future().wait();
    const std::clock_t from = std::clock();
    while (Duration(std::clock() - from) < cpu) {
    }
    spun.set_value();
    release.get_future().wait();
  });
  begun.get_future().wait();
  EXPECT_FALSE(loops.check());
  go.set_value();
  spun.get_future().wait();
  const bool is_busy = loops.check();
  release.set_value();
  thread.stop();
  return is_busy;
}

TEST(BusyLoops, OnlyALoopThatComputesIsBusy) {
  EXPECT_TRUE(is_busy_after(5 * BusyLoops::kLeastCpu));
  EXPECT_FALSE(is_busy_after(Duration::zero()));
}

}  // namespace
}  // namespace barnabas
