#include "storage/disk/overlap.h"

#include <sys/resource.h>

#include <algorithm>
#include <atomic>

namespace barnabas::storage {
namespace {

// A helper is worth its wake-up if it saves this much waiting.
constexpr Duration kWaitPerThread = std::chrono::milliseconds(2);
// Each call may open a few files, which must stay a small share of the process's limit.
constexpr rlim_t kFileLimitPerThread = 64;
constexpr size_t kStackBytes = size_t{512} << 10;

thread_local bool is_overlap_thread = false;

// The number of threads to use, including the caller's.
size_t threads_for(size_t calls, Duration latency) {
  const size_t worthwhile =
      std::min({calls, kMaxOverlappedCalls,
                static_cast<size_t>(latency * static_cast<int64_t>(calls) / kWaitPerThread)});
  if (worthwhile <= 1 || is_overlap_thread) return 1;
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) != 0) return 1;
  return std::min<size_t>(worthwhile, files.rlim_cur / kFileLimitPerThread);
}

// On Linux, id 0 means the calling thread.
int thread_niceness() { return ::getpriority(PRIO_PROCESS, 0); }

}  // namespace

struct OverlapPool::Job {
  const size_t count;
  const absl::FunctionRef<void(size_t)> call;
  std::atomic<size_t> next = 0;
  size_t helpers = 0;  // that are at work; under the pool's mutex
};

OverlapPool::OverlapPool() : niceness_(thread_niceness()) {}

OverlapPool::~OverlapPool() {
  std::vector<pthread_t> threads;
  {
    MutexLock lock(mutex_);
    stopping_ = true;
    threads.swap(threads_);
  }
  requested_.notify_all();
  for (const pthread_t thread : threads) ::pthread_join(thread, nullptr);
}

void OverlapPool::run(size_t count, absl::FunctionRef<void(size_t)> call,
                      absl::FunctionRef<Duration()> latency) {
  Job job{count, call};
  size_t threads = 1;
  for (size_t i = job.next++; i < count; i = job.next++) {
    if (const size_t wanted = threads_for(count - i, latency()); wanted > threads) {
      request_helpers(job, wanted - threads);
      threads = wanted;
    }
    call(i);
  }
  if (threads == 1) return;
  MutexLock lock(mutex_);
  std::erase(requests_, &job);
  while (job.helpers > 0) finished_.wait(mutex_);
}

void OverlapPool::request_helpers(Job& job, size_t count) {
  // A new thread would inherit a background thread's low priority, and then delay flush rounds.
  const bool may_start = thread_niceness() <= niceness_;
  {
    MutexLock lock(mutex_);
    requests_.insert(requests_.end(), count, &job);
    const size_t needed = std::min(busy_ + requests_.size(), kMaxOverlappedCalls - 1);
    // At the process's thread limit the calls only take longer.
    while (may_start && threads_.size() < needed) {
      if (!start_thread()) break;
    }
  }
  for (size_t i = 0; i < count; ++i) requested_.notify_one();
}

bool OverlapPool::start_thread() {
  pthread_attr_t attributes;
  if (::pthread_attr_init(&attributes) != 0) return false;
  ::pthread_attr_setstacksize(&attributes, kStackBytes);
  const auto body = [](void* pool) -> void* {
    static_cast<OverlapPool*>(pool)->help();
    return nullptr;
  };
  pthread_t thread{};
  const int error = ::pthread_create(&thread, &attributes, body, this);
  ::pthread_attr_destroy(&attributes);
  if (error == 0) threads_.push_back(thread);
  return error == 0;
}

void OverlapPool::help() {
  ::pthread_setname_np(::pthread_self(), "disk-sync");
  is_overlap_thread = true;
  for (Job* job = nullptr;;) {
    {
      MutexLock lock(mutex_);
      if (job != nullptr) {
        --busy_;
        if (--job->helpers == 0) finished_.notify_all();
      }
      while (requests_.empty() && !stopping_) requested_.wait(mutex_);
      if (stopping_) return;
      job = requests_.front();
      requests_.pop_front();
      ++job->helpers;
      ++busy_;
    }
    for (size_t i = job->next++; i < job->count; i = job->next++) job->call(i);
  }
}

}  // namespace barnabas::storage
