#include "common/limits/worker_pool.h"

#include <gtest/gtest.h>

#include <set>

#include "common/sim/simulation.h"

namespace barnabas {
namespace {

class WorkerPoolTest : public testing::Test {
 protected:
  Simulation simulation_{1};
  WorkerPool pool_{
      {&simulation_.start_node("a"), &simulation_.start_node("b"), &simulation_.start_node("c")}};
};

TEST_F(WorkerPoolTest, IdleWorkersAreUsedInTurn) {
  std::set<Worker*> used;
  for (int i = 0; i < 3; ++i) used.insert(&pool_.least_busy());
  EXPECT_EQ(used.size(), 3u);
}

TEST_F(WorkerPoolTest, AWorkerIsSkippedUntilItsTaskHasRun) {
  Worker& busy = pool_.least_busy();
  bool ran_on_its_loop = false;
  busy.run("user", [&] { ran_on_its_loop = busy.loop().here(); });
  for (int i = 0; i < 6; ++i) EXPECT_NE(&pool_.least_busy(), &busy);
  simulation_.run_for(std::chrono::milliseconds(10));
  EXPECT_TRUE(ran_on_its_loop);
  EXPECT_EQ(busy.unfinished_tasks(), 0u);
}

TEST_F(WorkerPoolTest, TheMemoryBudgetLimitsTheWorkers) {
  EXPECT_EQ(WorkerPool::allowed_workers(8, size_t{256} << 20), 1u);
  EXPECT_EQ(WorkerPool::allowed_workers(8, size_t{2} << 30), 4u);
  EXPECT_EQ(WorkerPool::allowed_workers(8, size_t{1} << 40), 8u);
  EXPECT_EQ(WorkerPool::allowed_workers(1000, size_t{1} << 40), WorkerPool::kMaxWorkers);
}

}  // namespace
}  // namespace barnabas
