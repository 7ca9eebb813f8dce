// How many entries one request may have: the elements of all of its arrays, at any depth.

#pragma once

#include <cstddef>

namespace barnabas {

inline constexpr size_t kMaxRequestEntries = 100'000;
// The extra entries for each partition of the cluster: enough to name each with its topic and
// replicas.
inline constexpr size_t kEntriesPerPartition = 5;

}  // namespace barnabas
