// A repair reads from other replicas with a consumer's Fetch request.

#pragma once

namespace barnabas::partition {

// With this client id, the response includes the batches that compaction has emptied.
inline constexpr char kRepairClientId[] = "barnabas-repair";

}  // namespace barnabas::partition
