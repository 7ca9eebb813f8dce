#include "broker/api/services.h"

#include <algorithm>

#include "common/limits/fair_runner.h"

namespace barnabas::api {

std::vector<Executor*> handler_loops(const Services& services,
                                     std::vector<Executor*> network_loops) {
  if (services.worker != nullptr &&
      std::ranges::count(network_loops, &services.worker->loop()) == 0) {
    network_loops.push_back(&services.worker->loop());
  }
  return network_loops;
}

bool is_finalized(const Services& services, metadata::Level level) {
  bool finalized = false;
  services.session.with_image(
      [&](const metadata::Image& image) { finalized = metadata::is_finalized(image, level); });
  return finalized;
}

}  // namespace barnabas::api
