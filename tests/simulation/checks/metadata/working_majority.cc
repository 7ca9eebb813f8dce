#include "tests/simulation/checks/metadata/working_majority.h"

namespace barnabas::simulation {

bool WorkingMajority::look(bool ready, uint64_t acknowledged) {
  if (!ready) return false;
  if (!acknowledged_.has_value()) acknowledged_ = acknowledged;
  works_ = acknowledged > *acknowledged_;
  return works_;
}

void WorkingMajority::judge(const std::string& standing) {
  if (works_) return;
  findings_.report("I25 a majority that is healed works without the others within a bound",
                   standing);
}

}  // namespace barnabas::simulation
