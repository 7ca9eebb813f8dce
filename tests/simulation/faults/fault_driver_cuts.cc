// A broker that some reach and others do not, so that they believe different things of it (F8).

#include <absl/strings/str_cat.h>

#include <set>
#include <string>
#include <vector>

#include "tests/simulation/faults/fault_driver.h"

namespace barnabas::simulation {

bool FaultDriver::cut_for_some(const PlannedFault& fault) {
  Reachability& reachability = cluster_.network().reachability();
  const std::vector<std::string>& all = cluster_.names();
  std::vector<std::string> others = cluster_.broker_names();
  const std::string name = others[fault.who % others.size()];
  std::erase(others, name);
  note(fault, name);
  if (fault.kind == Fault::kCutClients) {
    // Clients are whoever is no machine of the cluster; new ones come all the time.
    reachability.confine(name, std::set<std::string>(all.begin(), all.end()));
  } else {
    reachability.partition({name}, others);
  }
  later(fault.length, [this, name, others, kind = fault.kind] {
    cluster_.note(absl::StrCat("everybody reaches ", name));
    Reachability& cuts = cluster_.network().reachability();
    if (kind == Fault::kCutClients) return cuts.release(name);
    for (const std::string& other : others) cuts.mend(name, other);
  });
  return true;
}

}  // namespace barnabas::simulation
