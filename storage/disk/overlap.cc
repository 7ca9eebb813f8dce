#include "storage/disk/overlap.h"

#include <pthread.h>
#include <sys/resource.h>

#include <algorithm>
#include <atomic>
#include <vector>

namespace barnabas::storage {
namespace {

// Starting a thread takes about a twentieth of this.
constexpr Duration kWaitPerThread = std::chrono::milliseconds(2);
// Each call may open a few files, which must stay a small share of the process's limit.
constexpr rlim_t kFileLimitPerThread = 64;
// glibc reuses up to 40 MiB of stacks. With its default of 8 MiB each, most threads of a round
// would map and fault in a new one.
constexpr size_t kStackBytes = size_t{512} << 10;

thread_local bool is_overlap_thread = false;

struct OverlappedCalls {
  const size_t count;
  const absl::FunctionRef<void(size_t)> call;
  std::atomic<size_t> next = 0;

  static void* work(void* argument) {
    is_overlap_thread = true;
    auto& calls = *static_cast<OverlappedCalls*>(argument);
    for (size_t i = calls.next++; i < calls.count; i = calls.next++) calls.call(i);
    return nullptr;
  }
};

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

bool start_thread(pthread_t& thread, OverlappedCalls& calls) {
  pthread_attr_t attributes;
  if (::pthread_attr_init(&attributes) != 0) return false;
  ::pthread_attr_setstacksize(&attributes, kStackBytes);
  const int error = ::pthread_create(&thread, &attributes, OverlappedCalls::work, &calls);
  ::pthread_attr_destroy(&attributes);
  return error == 0;
}

}  // namespace

void overlap_calls(size_t count, absl::FunctionRef<void(size_t)> call,
                   absl::FunctionRef<Duration()> latency) {
  OverlappedCalls calls{count, call};
  std::vector<pthread_t> threads;
  for (size_t i = calls.next++; i < count; i = calls.next++) {
    const size_t wanted = threads_for(count - i, latency());
    while (threads.size() + 1 < wanted) {
      pthread_t thread{};
      // At the process's thread limit the calls only take longer.
      if (!start_thread(thread, calls)) break;
      threads.push_back(thread);
    }
    call(i);
  }
  for (const pthread_t thread : threads) ::pthread_join(thread, nullptr);
}

}  // namespace barnabas::storage
