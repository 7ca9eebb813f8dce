// A second cluster that mirrors every topic of a run's cluster, while its own nodes restart.
#pragma once

#include <memory>
#include <string>

#include "tests/simulation/checks/findings.h"
#include "tests/simulation/cluster/admin_calls.h"
#include "tests/simulation/mirror/restarts.h"

namespace barnabas::simulation {

proto::AdminRequest create_mirror_request(const Cluster& source);

class Mirroring {
 public:
  Mirroring(Cluster& source, Findings& findings) : source_(source), findings_(findings) {}

  // The rest does nothing without this.
  void start();
  void finish();
  std::string unfinished();
  // Once nothing is unfinished: each partition that has not stopped equals its source.
  void judge();
  uint64_t compared() const { return compared_; }  // partitions

 private:
  // Calls `each` for the partitions of the source that are copied, until it returns a text.
  template <class Each>
  std::string first_of_copies(Each each);

  Cluster& source_;
  Findings& findings_;
  std::unique_ptr<Cluster> copy_;
  std::unique_ptr<AdminCalls> admin_;
  std::unique_ptr<Restarts> restarts_;
  uint64_t compared_ = 0;
};

}  // namespace barnabas::simulation
