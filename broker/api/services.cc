#include "broker/api/services.h"

#include <algorithm>

#include "common/limits/worker_pool.h"

namespace barnabas::api {

std::vector<Executor*> handler_loops(const Services& services,
                                     std::vector<Executor*> network_loops) {
  if (services.workers == nullptr) return network_loops;
  for (Executor* loop : services.workers->loops()) {
    if (std::ranges::count(network_loops, loop) == 0) network_loops.push_back(loop);
  }
  return network_loops;
}

}  // namespace barnabas::api
