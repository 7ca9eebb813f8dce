#include "common/process/call_thread.h"

#include <pthread.h>

#include <condition_variable>
#include <deque>
#include <mutex>
#include <utility>

namespace barnabas {

struct CallThread::Queue {
  std::mutex mutex;
  std::condition_variable added, drained;
  std::deque<Task> calls;
  size_t unfinished = 0;
  bool closed = false;

  void work() {
    ::pthread_setname_np(::pthread_self(), "disk-call");
    for (std::unique_lock lock(mutex);;) {
      added.wait(lock, [this] { return closed || !calls.empty(); });
      if (calls.empty()) return;
      Task call = std::move(calls.front());
      calls.pop_front();
      lock.unlock();
      call();
      call = nullptr;  // releasing its files can block too
      lock.lock();
      if (--unfinished > 0) continue;
      // Otherwise the caller wakes only to wait for the lock.
      lock.unlock();
      drained.notify_one();
      lock.lock();
    }
  }
};

CallThread::CallThread()
    : queue_(std::make_shared<Queue>()), thread_([queue = queue_] { queue->work(); }) {}

CallThread::~CallThread() {
  std::unique_lock lock(queue_->mutex);
  queue_->closed = true;
  const bool is_idle =
      queue_->drained.wait_for(lock, kSlice, [this] { return queue_->unfinished == 0; });
  lock.unlock();
  queue_->added.notify_one();
  is_idle ? thread_.join() : thread_.detach();
}

void CallThread::post(Task call) {
  {
    const std::lock_guard lock(queue_->mutex);
    queue_->calls.push_back(std::move(call));
    ++queue_->unfinished;
  }
  queue_->added.notify_one();
}

bool CallThread::run(Task call, absl::FunctionRef<bool()> keep_waiting) {
  post(std::move(call));
  do {
    std::unique_lock lock(queue_->mutex);
    if (queue_->drained.wait_for(lock, kSlice, [this] { return queue_->unfinished == 0; }))
      return true;
  } while (keep_waiting());
  return false;
}

bool CallThread::is_busy() const {
  const std::lock_guard lock(queue_->mutex);
  return queue_->unfinished > 0;
}

}  // namespace barnabas
