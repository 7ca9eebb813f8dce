#include "common/limits/fair_runner.h"

#include <gtest/gtest.h>

#include <deque>
#include <string>
#include <utility>

namespace barnabas {
namespace {

using std::chrono::milliseconds;

// A loop whose tasks can take time.
class HandLoop final : public Executor, public Clock {
 public:
  void post(Task task) override { at(time, std::move(task)); }
  TimerId at(Instant when, Task task) override {
    timers_.emplace_back(when, std::move(task));
    return 1;
  }
  void cancel(TimerId) override {}
  const Clock& clock() const override { return *this; }
  bool here() const override { return true; }
  Instant now() const override { return time; }
  WallTime wall() const override { return {}; }

  void drain() {
    for (; !timers_.empty(); timers_.pop_front()) {
      time = std::max(time, timers_.front().first);
      timers_.front().second();
    }
  }

  Instant time{};

 private:
  std::deque<std::pair<Instant, Task>> timers_;
};

TEST(FairRunner, AfterALongTaskUsersTakeTurnsAndTheLoopRests) {
  HandLoop loop;
  const auto runner = std::make_shared<FairRunner>(loop, FairRunner::Pace::kHalfOfTheLoop);
  std::string order;
  const auto add = [&](char user, int took_ms) {
    runner->run({user}, [&, user, took_ms] {
      order += user;
      loop.time += milliseconds(took_ms);
    });
  };
  add('b', 0);
  EXPECT_EQ(order, "b");
  for (int i = 0; i < 4; ++i) add('a', 100);
  add('b', 0);
  add('b', 0);
  loop.drain();
  EXPECT_EQ(order, "baababa");
  EXPECT_EQ(loop.time, Instant{} + milliseconds(800));
}

}  // namespace
}  // namespace barnabas
