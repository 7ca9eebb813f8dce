// Checks that a seeded test finds the bugs that are injected into it.

#pragma once

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <string>

#include "common/sim/bug_search.h"

namespace barnabas {

// `play` returns the failure of a seed. Returns a line for each bug that seeds 1 to `seeds` miss,
// and for each whose first failing seed also fails without the bug.
inline std::string missed_bugs(const std::function<std::string(uint64_t)>& play, uint64_t seeds,
                               std::initializer_list<const char*> bugs) {
  std::string missed;
  for (const std::string name : bugs) {
    const BugSearch search = search_for_bug(name, 1, seeds, play);
    if (search.finding.empty()) {
      missed += name + ": no seed fails\n";
    } else if (!play(search.seed).empty()) {
      missed += name + ": seed " + std::to_string(search.seed) + " fails without it\n";
    }
  }
  return missed;
}

}  // namespace barnabas
