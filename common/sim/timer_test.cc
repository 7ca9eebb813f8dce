#include "common/timer.h"

#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <optional>
#include <vector>

#include "common/sim/simulation.h"

namespace barnabas {
namespace {

class TimerTest : public testing::Test {
 protected:
  static constexpr Duration kDelay = std::chrono::seconds(1);

  Simulation simulation_{1};
  SimExecutor& loop_ = simulation_.start_node("a");
  std::vector<int> ran_;
};

TEST_F(TimerTest, RunsOnlyTheLatestTask) {
  Timer timer(loop_);
  timer.after(kDelay, [&] { ran_.push_back(1); });
  timer.after(2 * kDelay, [&] { ran_.push_back(2); });
  simulation_.run_for(kDelay);
  EXPECT_TRUE(timer.pending());
  simulation_.run_for(kDelay);
  EXPECT_FALSE(timer.pending());
  EXPECT_EQ(ran_, std::vector{2});
}

TEST_F(TimerTest, CancellingOrDestroyingItReleasesTheTask) {
  const auto payload = std::make_shared<int>();
  Timer timer(loop_);
  timer.after(kDelay, [&, payload] { ran_.push_back(1); });
  timer.cancel();
  EXPECT_FALSE(timer.pending());
  Timer(loop_).after(kDelay, [&, payload] { ran_.push_back(2); });
  EXPECT_EQ(payload.use_count(), 1);
  simulation_.run_for(kDelay);
  EXPECT_TRUE(ran_.empty());
}

TEST_F(TimerTest, ItsTaskMaySetItAgainOrDestroyIt) {
  auto timer = std::make_unique<Timer>(loop_);
  timer->after(kDelay, [&] {
    EXPECT_FALSE(timer->pending());
    timer->after(kDelay, [&] { timer.reset(); });
  });
  simulation_.run_for(kDelay);
  EXPECT_TRUE(timer->pending());
  simulation_.run_for(kDelay);
  EXPECT_EQ(timer, nullptr);
}

TEST_F(TimerTest, MovingItKeepsItsTaskAndCancelsTheOverwrittenOne) {
  std::vector<Timer> timers;
  for (int i = 1; i <= 3; ++i) {
    timers.emplace_back(loop_).after(i * kDelay, [&, i] { ran_.push_back(i); });
  }
  timers.erase(timers.begin());
  simulation_.run_for(2 * kDelay);
  EXPECT_EQ(ran_, std::vector{2});
  EXPECT_FALSE(timers[0].pending());
  EXPECT_TRUE(timers[1].pending());
}

TEST_F(TimerTest, MayOutliveItsLoop) {
  std::optional<Simulation> other(2);
  Timer timer(other->start_node("b"));
  timer.after(kDelay, [] {});
  other.reset();
  EXPECT_FALSE(timer.pending());
}

TEST_F(TimerTest, MayBeOwnedByItsTaskWhenTheLoopStops) {
  auto timer = std::make_shared<Timer>(loop_);
  const std::weak_ptr<Timer> watched = timer;
  timer->after(kDelay, [timer] {});
  timer.reset();
  simulation_.kill("a");
  EXPECT_TRUE(watched.expired());
}

}  // namespace
}  // namespace barnabas
