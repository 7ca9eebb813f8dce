#include "tests/simulation/checks/groups/exclusive_owners.h"

#include <absl/strings/str_cat.h>

#include <utility>

namespace barnabas::simulation {

void ExclusiveOwners::owns(const std::string& member, std::set<GroupPlace> places, Instant lease,
                           Instant now) {
  forget(member);
  if (lease <= now) return;
  for (const auto& [other, holding] : members_) {
    if (holding.lease <= now) continue;
    for (const GroupPlace& place : places) {
      if (!holding.places.contains(place)) continue;
      findings_.report("I51 no partition has two owners at the same time",
                       absl::StrCat(place.text(), ": both ", other, " and ", member));
    }
  }
  members_[member] = {std::move(places), lease};
}

}  // namespace barnabas::simulation
