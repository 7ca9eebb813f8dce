#include "common/limits/worker_pool.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

namespace barnabas {

Worker::Worker(Executor& loop)
    : runner_(std::make_shared<FairRunner>(loop, FairRunner::Pace::kAllOfTheLoop)),
      unfinished_(std::make_shared<std::atomic<size_t>>(0)) {}

void Worker::run(std::string user, Task task) {
  ++*unfinished_;
  runner_->run(std::move(user), [unfinished = unfinished_, task = std::move(task)]() mutable {
    task();
    --*unfinished;
  });
}

size_t WorkerPool::allowed_workers(size_t wanted, size_t memory_budget) {
  return std::clamp<size_t>(std::min(wanted, memory_budget / kBudgetPerWorker), 1, kMaxWorkers);
}

WorkerPool::WorkerPool(const std::vector<Executor*>& loops) {
  CHECK(!loops.empty());
  for (Executor* loop : loops) workers_.emplace_back(*loop);
}

Worker& WorkerPool::least_busy() {
  const size_t first = next_++;
  Worker* best = &workers_[first % workers_.size()];
  for (size_t i = 1; i < workers_.size() && best->unfinished_tasks() > 0; ++i) {
    Worker& other = workers_[(first + i) % workers_.size()];
    if (other.unfinished_tasks() < best->unfinished_tasks()) best = &other;
  }
  return *best;
}

std::vector<Executor*> WorkerPool::loops() const {
  std::vector<Executor*> out;
  out.reserve(workers_.size());
  for (const Worker& worker : workers_) out.push_back(&worker.loop());
  return out;
}

}  // namespace barnabas
