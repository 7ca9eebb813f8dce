// Draws the kind and the place of a planned gray fault (F58).

#include <string>
#include <utility>
#include <vector>

#include "tests/simulation/faults/fault_driver.h"

namespace barnabas::simulation {
namespace {

Duration gray_delay(Random& random, int64_t least_ms, int64_t most_ms) {
  const auto more = random.below(static_cast<uint64_t>(most_ms - least_ms));
  return std::chrono::milliseconds(least_ms + static_cast<int64_t>(more));
}

// Mostly of brokers, since only they can be demoted.
std::string gray_node(Cluster& cluster, Random& random) {
  const auto names = random.chance(70) ? cluster.broker_names() : cluster.controller_names();
  return names[random.below(names.size())];
}

GrayFault draw_gray_fault(Cluster& cluster, const PlannedFault& planned) {
  using Kind = GrayFault::Kind;
  const auto random = seeded_random(planned.more);
  GrayFault fault{.node = gray_node(cluster, *random)};
  if (planned.kind == Fault::kGrayLink) {
    constexpr Kind kKinds[] = {Kind::kCutOneWay, Kind::kCut, Kind::kSlowLink};
    fault.kind = kKinds[random->below(std::size(kKinds))];
    fault.peers = {gray_node(cluster, *random)};
    if (random->chance(40)) fault.peers.push_back(gray_node(cluster, *random));
    std::erase(fault.peers, fault.node);
    fault.delay = gray_delay(*random, 50, 800);
  } else if (planned.kind == Fault::kGrayDisk) {
    fault.kind = random->chance(60) ? Kind::kSlowDisk : Kind::kFullDisk;
    fault.disk = random->below(cluster.disk_count(fault.node));
    fault.delay = gray_delay(*random, 50, 2000);
  } else {
    fault.kind = Kind::kFlapping;
    fault.delay = gray_delay(*random, 500, 3500);
    fault.between_pauses = gray_delay(*random, 300, 3000);
  }
  return fault;
}

}  // namespace

bool FaultDriver::strike_with_gray_fault(const PlannedFault& fault) {
  GrayFault gray = draw_gray_fault(cluster_, fault);
  if (fault.kind == Fault::kGrayLink && gray.peers.empty()) return false;
  note(fault, to_string(gray));
  gray_.try_emplace(fault.number, cluster_, std::move(gray));
  later(fault.length, [this, number = fault.number] { gray_.at(number).heal(); });
  return true;
}

}  // namespace barnabas::simulation
