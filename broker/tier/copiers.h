// The threads that write to the store. Used on the metadata loop.

#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "broker/api/reader_pool.h"
#include "common/backoff.h"
#include "common/random.h"
#include "common/task_scope.h"

namespace barnabas::tier {

class Copiers {
 public:
  // `freed` is called after each job.
  Copiers(const std::vector<Executor*>& threads, Executor& loop, std::function<void()> freed)
      : loop_(loop), free_(threads.size()), freed_(std::move(freed)) {
    if (!threads.empty()) pool_.emplace(threads);
  }

  bool has_room() const { return free_ > 0; }

  // Runs `job` on a thread, and then `done` with its result on the loop. Needs has_room().
  template <class Job, class Done>
  void run(Job job, Done done) {
    --free_;
    const auto result = std::make_shared<std::invoke_result_t<Job>>();
    pool_->run([result, job = std::move(job)] { *result = job(); }, loop_,
               tasks_.guard([this, result, done = std::move(done)] {
                 ++free_;
                 done(std::move(*result));
                 freed_();
               }));
  }

  // No `done` runs afterwards, and no job starts.
  void stop() {
    tasks_.close();
    free_ = 0;
  }

 private:
  Executor& loop_;
  std::optional<api::ReaderPool> pool_;
  size_t free_;
  const std::function<void()> freed_;
  TaskScope tasks_{loop_};
};

// The pause after failures: it doubles, and varies so that partitions do not retry together.
class Retry {
 public:
  static constexpr Duration kFirstPause = std::chrono::milliseconds(500);
  static constexpr Duration kLongestPause = std::chrono::seconds(8);

  bool is_due(Instant now) const { return now >= at_; }
  void succeeded() { *this = {}; }
  void failed(Instant now, Random& random) {
    const Duration pause = backoff_.next();
    at_ = now + pause / 2 + pause * static_cast<int64_t>(random.below(51)) / 100;
  }

 private:
  Instant at_ = Instant::min();
  Backoff backoff_{kFirstPause, kLongestPause};
};

}  // namespace barnabas::tier
