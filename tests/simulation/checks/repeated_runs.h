// "A seed is one run": whoever repeats it ends with the same fingerprint, of all events and of all
// bytes that were sent, and with the same last draw.

#pragma once

#include <cstdint>

#include "tests/simulation/checks/findings.h"

namespace barnabas::simulation {

class RepeatedRuns {
 public:
  struct End {
    uint64_t fingerprint = 0;
    uint64_t last_draw = 0;
    friend bool operator==(const End&, const End&) = default;
  };

  explicit RepeatedRuns(Findings& findings) : findings_(findings) {}

  void ended(const End& first, const End& again);

 private:
  Findings& findings_;
};

}  // namespace barnabas::simulation
