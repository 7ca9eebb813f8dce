// Runs calls that wait for the disk on several threads at once. A device with a high latency
// usually serves many requests in parallel, and a file system commits concurrent syncs together.

#pragma once

#include <absl/functional/function_ref.h>

#include <cstddef>

#include "common/clock.h"

namespace barnabas::storage {

inline constexpr size_t kMaxOverlappedCalls = 64;

// Calls `call` once for each index below `count`, and returns when all calls have returned.
// `latency` estimates one call and is asked again after each. Threads are started only where they
// save more time than they cost, so a fast disk uses the caller's thread alone. So does a nested
// call on a thread that was started here.
void overlap_calls(size_t count, absl::FunctionRef<void(size_t)> call,
                   absl::FunctionRef<Duration()> latency);

}  // namespace barnabas::storage
