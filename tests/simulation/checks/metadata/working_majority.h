// I25: "A majority that is healed works without the others within a bound": it carries out a
// command, leads every partition, and acknowledges records from then on.

#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "tests/simulation/checks/findings.h"

namespace barnabas::simulation {

class WorkingMajority {
 public:
  explicit WorkingMajority(Findings& findings) : findings_(findings) {}

  // At one moment. `ready`: the command is carried out, and every partition is led; `acknowledged`:
  // how many records ever were. True: it works.
  bool look(bool ready, uint64_t acknowledged);
  bool works() const { return works_; }
  // The time is over. `standing`: what it looks like.
  void judge(const std::string& standing);

 private:
  Findings& findings_;
  std::optional<uint64_t> acknowledged_;  // when it was ready
  bool works_ = false;
};

}  // namespace barnabas::simulation
