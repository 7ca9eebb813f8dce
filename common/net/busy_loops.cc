#include "common/net/busy_loops.h"

#include <pthread.h>

#include <utility>

namespace barnabas {

BusyLoops::BusyLoops(const std::vector<Executor*>& loops) {
  for (Executor* loop : loops) loops_.emplace_back(std::make_shared<Watched>())->loop = loop;
}

bool BusyLoops::check() {
  bool is_busy = false;
  for (const std::shared_ptr<Watched>& watched : loops_) {
    const clockid_t clock = watched->cpu_clock;
    timespec time{};
    if (clock != CLOCK_MONOTONIC) ::clock_gettime(clock, &time);
    const Duration cpu =
        std::chrono::seconds(time.tv_sec) + std::chrono::microseconds(time.tv_nsec / 1000);
    const Duration used = cpu - std::exchange(watched->cpu, cpu);
    if (watched->is_asked.exchange(true)) {
      is_busy |= used >= kLeastCpu;
      continue;
    }
    watched->loop->post([watched] {
      clockid_t own = CLOCK_MONOTONIC;
      if (::pthread_getcpuclockid(::pthread_self(), &own) == 0) watched->cpu_clock = own;
      watched->is_asked = false;
    });
  }
  return is_busy;
}

}  // namespace barnabas
