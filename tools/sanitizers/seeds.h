// Simulations run some sixty times slower under ASan, so they get fewer seeds there.

#pragma once

#include <cstdint>

namespace barnabas {

// False: too few seeds run to reach every branch.
#ifdef __SANITIZE_ADDRESS__
inline constexpr bool kAllSeeds = false;
#else
inline constexpr bool kAllSeeds = true;
#endif

constexpr uint64_t seeds_in_this_build(uint64_t all) { return kAllSeeds ? all : 2 + all / 50; }

}  // namespace barnabas
