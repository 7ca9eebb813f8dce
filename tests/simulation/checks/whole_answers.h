// I53: "An answer tells of what was asked": of as many partitions or groups as the request named.

#pragma once

#include <cstddef>
#include <string_view>

#include "tests/simulation/checks/findings.h"

namespace barnabas::simulation {

class WholeAnswers {
 public:
  explicit WholeAnswers(Findings& findings) : findings_(findings) {}

  // `asked` and `told`: of how many. False: it is reported, and there is nothing to read.
  bool tells(std::string_view request, size_t asked, size_t told);

 private:
  Findings& findings_;
};

}  // namespace barnabas::simulation
