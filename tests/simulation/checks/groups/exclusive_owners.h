// I51 for the consumer protocol: "No partition has two owners at the same time." Members move to a
// new epoch one by one, so comparing epochs is not enough.
//
// A member that has stalled may still believe that it owns a partition after its removal. So only
// members with a lease count: a time until which no coordinator can have removed them.

#pragma once

#include <map>
#include <set>
#include <string>

#include "common/clock.h"
#include "tests/simulation/checks/findings.h"
#include "tests/simulation/checks/groups/group_place.h"

namespace barnabas::simulation {

class ExclusiveOwners {
 public:
  explicit ExclusiveOwners(Findings& findings) : findings_(findings) {}

  // Replaces what is known of the member. Both times are by the simulator's own clock.
  void owns(const std::string& member, std::set<GroupPlace> places, Instant lease, Instant now);
  void forget(const std::string& member) { members_.erase(member); }

 private:
  struct Holding {
    std::set<GroupPlace> places;
    Instant lease;
  };
  Findings& findings_;
  std::map<std::string, Holding> members_;
};

}  // namespace barnabas::simulation
