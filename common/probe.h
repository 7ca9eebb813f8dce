// Hooks for the simulator: injected bugs, and branches that its seeds must reach.
//
//   INJECTED_BUG("raft: old terms committed by counting", return true);
//   reached("raft: a transfer was given up");
//
// A checker that has never seen the bug it looks for proves nothing. So the tests switch on each
// injected bug in turn, and must catch it. A broken invariant counts as a catch.
// tests/simulation/marks.txt lists the branches.
//
// A daemon cannot switch a bug on: only tests link common/sim/probes.cc, which replaces both
// functions. Each hook costs one call of an empty function, so keep them out of loops over records.

#pragma once

#include <string_view>

namespace barnabas {

// For INJECTED_BUG alone.
bool planted(std::string_view bug);
void reached(std::string_view branch);

}  // namespace barnabas

// Runs the statements after `name` while that bug is switched on. Write it as a statement of its
// own, so that the code is correct and complete without it.
#define INJECTED_BUG(name, ...)    \
  if (::barnabas::planted(name)) { \
    __VA_ARGS__;                   \
  } else                           \
    static_cast<void>(0)
