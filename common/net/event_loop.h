// One thread's loop of tasks, timers and file descriptors, on epoll. The daemons' Executor.
//
// Tasks from one thread run in the order of posting. A burst of posts costs at most one wake-up,
// and none while the loop is awake. An idle loop sleeps in the kernel without a tick. Descriptors
// are edge-triggered, so changing interest needs no system call. No wake-up is lost: other threads
// touch only the queue, under one mutex, and the loop checks the queue under that mutex just before
// it sleeps.
//
// The loop sleeps without a timeout, which the kernel would have to set and cancel each time.
// Instead one timerfd stays armed, and is only ever moved earlier. So a request's timer that is
// cancelled long before it is due costs no system call. If the timerfd fires for a cancelled timer,
// the loop wakes once without work.

#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/functional/function_ref.h>
#include <sys/epoll.h>

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "common/executor.h"
#include "common/mutex.h"

namespace barnabas {

class EventLoop final : public Executor {
 public:
  // Receives readiness events on the loop's thread. `events` are epoll's bits.
  class Watcher {
   public:
    virtual void ready(uint32_t events) = 0;

   protected:
    ~Watcher() = default;
  };
  struct Watch;  // one registered descriptor

  EventLoop();
  // Tasks and timers that have not run are destroyed unrun. The loop must not be running.
  ~EventLoop() override;
  EventLoop(const EventLoop&) = delete;
  EventLoop& operator=(const EventLoop&) = delete;

  // Runs on the calling thread until stop(). Queued tasks are then destroyed without running, and
  // so are tasks that are posted later.
  void run();
  // Runs on the calling thread until `done` holds or the time has come; true if `done` holds.
  // For tests and for tools with one thread; may be called again and again.
  bool run_until(absl::AnyInvocable<bool()> done, Instant deadline);
  void stop();  // thread-safe

  void post(Task task) override;
  TimerId at(Instant when, Task task) override;
  void cancel(TimerId timer) override;
  const Clock& clock() const override { return system_clock(); }
  bool here() const override;

  static constexpr uint32_t kEverything = EPOLLIN | EPOLLOUT | EPOLLRDHUP;
  // Watches `fd`, edge-triggered: after an event, read or write until EAGAIN or a short transfer.
  // On the loop's own thread, or while it does not run. Does not own `fd`; unwatch before closing
  // it. After unwatch() returns the watcher gets no more events, also when called from inside
  // ready() of another one.
  Watch* watch(int fd, Watcher& watcher, uint32_t events = kEverything);
  void unwatch(Watch* watch);
  // Sets the watcher whose completions interrupt the sleep, as io_uring's do. It is then called at
  // once, with no events, which saves a system call. nullptr: none.
  void ask_when_interrupted(Watcher* watcher) { interrupted_ = watcher; }

  // 64 KiB that any reader on this loop may use until it returns to the loop.
  static constexpr size_t kScratchBytes = 64 * 1024;
  char* scratch();

  // The time at which the loop last woke up: good enough for idle clocks, and free.
  Instant woke_at() const { return woke_at_; }
  // The number of timers, including cancelled ones that are still in the heap.
  size_t timers_kept() const { return timers_.size(); }
  // How often the timerfd was armed.
  uint64_t alarms_set() const { return alarms_set_; }

 private:
  struct Timer {
    Instant when;
    TimerId id;
  };
  static bool later(const Timer& a, const Timer& b) {
    return a.when != b.when ? a.when > b.when : a.id > b.id;
  }

  // One iteration: takes the posted tasks, sleeps for at most `limit` if there is no work, and then
  // handles descriptors, due timers and tasks.
  void turn(Instant limit);
  void sleep_and_dispatch(bool wait, Instant limit);
  void wake_no_later_than(Instant when);
  void run_due_timers(Instant due);
  void drop_cancelled_timers();
  void discard_everything();
  void wake();

  int epoll_ = -1;
  int wake_ = -1;                      // eventfd
  int alarm_ = -1;                     // timerfd
  Instant alarm_at_ = Instant::max();  // max: not armed, or it has fired
  uint64_t alarms_set_ = 0;
  Instant woke_at_;
  Watcher* interrupted_ = nullptr;
  std::unique_ptr<char[]> scratch_;

  Mutex mutex_;
  std::vector<Task> posted_ GUARDED_BY(mutex_);
  bool asleep_ GUARDED_BY(mutex_) = false;
  std::atomic<int> waking_ = 0;  // post() calls that still use wake_ after unlocking
  bool stopped_ GUARDED_BY(mutex_) = false;

  // Only touched on the loop's thread.
  std::vector<Task> local_;    // posted by the loop to itself
  std::vector<Task> running_;  // the batch being run
  int batches_ = 0;            // since the descriptors were last polled
  std::vector<Timer> timers_;  // a heap, earliest first; cancelled ones linger until they surface
  absl::flat_hash_map<TimerId, Task> timer_tasks_;
  TimerId last_timer_ = 0;
  absl::flat_hash_map<Watch*, std::unique_ptr<Watch>> watches_;
  std::vector<std::unique_ptr<Watch>> unwatched_;  // freed when no event can name them any more
};

// An EventLoop on a thread of its own, which ends with this object.
class LoopThread {
 public:
  // `name` is shown by ps and gdb; the kernel keeps its first 15 characters. `prepare` has the loop
  // before it runs.
  explicit LoopThread(
      const std::string& name, absl::FunctionRef<void(EventLoop&)> prepare = [](EventLoop&) {});
  ~LoopThread() { stop(); }
  EventLoop& loop() { return loop_; }
  void stop();  // joins; idempotent

 private:
  EventLoop loop_;
  std::thread thread_;
};

}  // namespace barnabas
