// The threads that read records from the disk when they are not in memory, so that a network thread
// does not wait for the device. Thread-safe.

#pragma once

#include <algorithm>
#include <atomic>
#include <memory>
#include <utility>
#include <vector>

#include "common/executor.h"

namespace barnabas::api {

class ReaderPool {
 public:
  // `loops` must not be empty.
  explicit ReaderPool(const std::vector<Executor*>& loops) {
    for (Executor* loop : loops) readers_.push_back(std::make_shared<Reader>(*loop));
  }

  // Runs `read` on the thread with the shortest queue, and then `then` on `loop`.
  void run(Task read, Executor& loop, Task then) {
    const std::shared_ptr<Reader>& reader =
        *std::min_element(readers_.begin(), readers_.end(),
                          [](const auto& a, const auto& b) { return a->queued < b->queued; });
    ++reader->queued;
    reader->loop.post(std::move(read));
    // A separate task, because a simulated thread waits for its disk between tasks.
    reader->loop.post([reader, &loop, then = std::move(then)]() mutable {
      --reader->queued;
      loop.post(std::move(then));
    });
  }

 private:
  struct Reader {
    explicit Reader(Executor& thread) : loop(thread) {}
    Executor& loop;
    std::atomic<int> queued = 0;
  };

  std::vector<std::shared_ptr<Reader>> readers_;
};

}  // namespace barnabas::api
