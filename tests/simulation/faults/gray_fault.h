// A gray fault: one node, disk or link is sick while everything keeps running.

#pragma once

#include <memory>
#include <string>
#include <vector>

#include "tests/simulation/cluster/cluster.h"

namespace barnabas::simulation {

struct GrayFault {
  enum class Kind {
    kCutOneWay,  // from `node` to `peers`
    kCut,        // both ways
    kSlowLink,   // frames from `node` to `peers` take `delay` longer
    kSlowDisk,   // each sync takes `delay`
    kFullDisk,
    kFlapping,         // `node` is paused for `delay`, again and again
    kLargeFramesLost,  // from `node` to `peers`
    // These recur too, with `between_pauses` of health in between.
    kStallingDisk,  // a sync takes `delay`
    kFlappingLink,  // cut for `delay`
    kHangLoop,      // `node` is paused for `delay`, killed and started
  };

  Kind kind = Kind::kCut;
  std::string node;
  std::vector<std::string> peers = {};
  Duration delay{0};
  size_t disk = 0;
  Duration between_pauses = std::chrono::seconds(2);
};
std::string to_string(const GrayFault& fault);

// The fault lasts from construction until heal().
class InjectedGrayFault {
 public:
  InjectedGrayFault(Cluster& cluster, GrayFault fault);

  // A second call does nothing.
  void heal();

 private:
  void fill_disk();

  Cluster& cluster_;
  const GrayFault fault_;
  std::shared_ptr<char> lasts_ = std::make_shared<char>();  // null once healed
};

}  // namespace barnabas::simulation
