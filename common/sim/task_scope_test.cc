#include "common/task_scope.h"

#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <optional>
#include <vector>

#include "common/sim/simulation.h"

namespace barnabas {
namespace {

class TaskScopeTest : public testing::Test {
 protected:
  static constexpr Duration kDelay = std::chrono::seconds(1);

  // Makes one call of each kind.
  void use(const TaskScope& scope) {
    scope.after(kDelay, [this] { ran_.push_back(4); });
    scope.post([this] { ran_.push_back(2); });
    scope.on_loop([this](std::unique_ptr<int> n) { ran_.push_back(*n); })(std::make_unique<int>(3));
    scope.guard([this](int n) { ran_.push_back(n); })(1);
  }

  Simulation simulation_{1};
  SimExecutor& loop_ = simulation_.start_node("a");
  std::vector<int> ran_;
};

TEST_F(TaskScopeTest, RunsTasksWhileItIsOpen) {
  const TaskScope scope(loop_);
  use(scope);
  simulation_.run_for(kDelay);
  EXPECT_EQ(ran_, (std::vector{1, 2, 3, 4}));
}

TEST_F(TaskScopeTest, DropsTasksOnceItIsDestroyed) {
  std::optional<TaskScope> scope(std::in_place, loop_);
  use(*scope);
  const auto late = scope->on_loop([this] { ran_.push_back(5); });
  scope.reset();
  late();
  simulation_.run_for(kDelay);
  EXPECT_EQ(ran_, std::vector{1});
}

TEST_F(TaskScopeTest, DropsEarlierAndLaterTasksOnceItIsClosed) {
  TaskScope scope(loop_);
  const auto token = scope.token();
  scope.post([this] { ran_.push_back(0); });
  scope.close();
  use(scope);
  simulation_.run_for(kDelay);
  EXPECT_TRUE(scope.closed());
  EXPECT_TRUE(token.expired());
  EXPECT_TRUE(ran_.empty());
}

}  // namespace
}  // namespace barnabas
