// Runs a test with an injected bug switched on. The run is in a child process, so that an invariant
// or a CHECK that fires counts as a catch and does not end the test binary. The child changes
// nothing in the caller's memory, and gtest does not see its failures.

#pragma once

#include <absl/functional/function_ref.h>

#include <cstdint>
#include <string>

namespace barnabas {

// A finding begins with this if an invariant or a CHECK of the product fired.
inline constexpr char kInvariantFired[] = "an invariant fired: ";

struct BugSearch {
  std::string finding;   // empty: no seed has caught the bug
  uint64_t seed = 0;     // the last one played
  uint64_t moments = 0;  // Planted::moments()
};

// Stops at the first seed that fails. `play` returns what went wrong with a seed, or nothing.
// Any other end of the child, such as a signal, aborts the caller.
BugSearch search_for_bug(const std::string& bug, uint64_t first_seed, uint64_t last_seed,
                         absl::FunctionRef<std::string(uint64_t)> play);

// The finding of a single run.
std::string finding_with_bug(const std::string& bug, absl::FunctionRef<std::string()> run);

}  // namespace barnabas
