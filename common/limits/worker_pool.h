// The threads for work that would hold up a network thread. Users take turns on each of them. Tasks
// of different workers are not ordered, so a caller that needs an order submits one at a time.
// Thread-safe.

#pragma once

#include <atomic>
#include <cstddef>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "common/executor.h"
#include "common/limits/fair_runner.h"

namespace barnabas {

class Worker {
 public:
  explicit Worker(Executor& loop);

  // As FairRunner::run().
  void run(std::string user, Task task);
  Executor& loop() const { return runner_->loop(); }
  size_t unfinished_tasks() const { return *unfinished_; }

 private:
  const std::shared_ptr<FairRunner> runner_;
  // Shared with the running task, which may destroy this object.
  const std::shared_ptr<std::atomic<size_t>> unfinished_;
};

class WorkerPool {
 public:
  // Named limits. A worker's memory is not charged to a user: a batch that is decompressed and
  // compressed again. So a small node has one worker, whatever it asks for.
  static constexpr size_t kMaxWorkers = 64;
  static constexpr size_t kBudgetPerWorker = size_t{512} << 20;
  static size_t allowed_workers(size_t wanted, size_t memory_budget);

  // `loops` must not be empty.
  explicit WorkerPool(const std::vector<Executor*>& loops);

  // Workers that are equally busy are returned in turn.
  Worker& least_busy();
  std::vector<Executor*> loops() const;

 private:
  std::deque<Worker> workers_;  // never changes
  std::atomic<size_t> next_{0};
};

}  // namespace barnabas
