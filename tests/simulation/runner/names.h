// The names in mistakes.txt and marks.txt, without who catches or demands them.

#pragma once

#include <vector>

namespace barnabas::simulation {

inline const std::vector<const char*> kMistakes = {
#include "tests/simulation/mistakes.inc"
};

inline const std::vector<const char*> kMarks = {
#include "tests/simulation/marks.inc"
};

// Those that the whole cluster's seeds must come through.
inline const std::vector<const char*> kOwnMarks = {
#include "tests/simulation/own_marks.inc"
};

}  // namespace barnabas::simulation
