// The order in which brokers append to _schemas. Without it, the leader's own writes would always
// win, and a distant broker would decide again and again. Safety does not depend on it.

#pragma once

#include <algorithm>
#include <chrono>
#include <deque>

#include "common/clock.h"
#include "common/ids.h"

namespace barnabas::registry {

class Turns {
 public:
  // A broker loses its place if it does not ask for so long.
  static constexpr Duration kPatience = std::chrono::seconds(2);

  // Queues the broker unless it waits already. True: it is the first.
  bool ask(BrokerId broker, Instant now) {
    std::erase_if(queue_, [&](const Place& place) { return now - place.asked > kPatience; });
    auto own = std::ranges::find(queue_, broker, &Place::broker);
    if (own == queue_.end()) own = queue_.insert(own, {broker, now});
    own->asked = now;
    return own == queue_.begin();
  }
  void leave(BrokerId broker) {
    std::erase_if(queue_, [&](const Place& place) { return place.broker == broker; });
  }

 private:
  struct Place {
    BrokerId broker;
    Instant asked;
  };
  std::deque<Place> queue_;
};

}  // namespace barnabas::registry
