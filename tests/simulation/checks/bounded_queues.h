// I23: "No queue grows beyond the limit that is named for it."

#pragma once

#include <cstddef>
#include <string_view>

#include "tests/simulation/checks/findings.h"

namespace barnabas::simulation {

class BoundedQueues {
 public:
  explicit BoundedQueues(Findings& findings) : findings_(findings) {}

  // `queue`: what waits in it, and where. `limit`: as the code that fills it has it.
  void holds(std::string_view queue, size_t size, size_t limit);

 private:
  Findings& findings_;
};

}  // namespace barnabas::simulation
