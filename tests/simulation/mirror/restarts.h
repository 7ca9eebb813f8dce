// Ends one node of a cluster after another, by a kill or a power cut, and starts it again.
#pragma once

#include <memory>
#include <string>

#include "tests/simulation/cluster/cluster.h"

namespace barnabas::simulation {

class Restarts {
 public:
  // A node is down for up to `longest`, and all are up for as long.
  Restarts(Cluster& cluster, Duration longest)
      : cluster_(cluster), random_(cluster.fork("restarts")), longest_(longest) {}
  ~Restarts() { cluster_.simulation().cancel(next_); }

  void start() {
    next_ = cluster_.simulation().after(draw(), [this] { step(); });
  }
  void heal() {
    cluster_.simulation().cancel(next_);
    down_.clear();
    cluster_.start_all();
  }

 private:
  Duration draw() {
    return Duration(static_cast<int64_t>(random_->below(static_cast<uint64_t>(longest_.count()))));
  }
  void step() {
    if (down_.empty()) {
      down_ = cluster_.names()[random_->below(cluster_.names().size())];
      random_->chance(50) ? cluster_.kill(down_) : cluster_.cut_power(down_);
    } else {
      down_.clear();
      cluster_.start_all();
    }
    start();
  }

  Cluster& cluster_;
  const std::unique_ptr<Random> random_;
  const Duration longest_;
  std::string down_;
  Simulation::EventId next_{};
};

}  // namespace barnabas::simulation
