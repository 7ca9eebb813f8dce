// Asks both clusters for the facts, in batched requests.
//
// Whatever grows is read in this cluster first, and then in the source. A mirror that only lags is
// thus never ahead of its source.

#pragma once

#include "cli/commands/mirror/verify/facts.h"
#include "cli/commands/mirror/verify/reader.h"

namespace barnabas::cli::verify {

// Named limits.
inline constexpr size_t kMaxNamesProbed = 256;  // of one pattern
inline constexpr size_t kMaxUnsettledPositions = 500'000;
inline constexpr size_t kMaxSampledPartitions = 2000;  // at their ends
inline constexpr size_t kMaxDeepPartitions = 250;      // also at their starts and middles
inline constexpr int64_t kRecordsPerSample = 8;
inline constexpr int64_t kMaxSampleBytes = int64_t{32} << 20;   // fetched from each cluster
inline constexpr int64_t kMaxSchemaBytes = int64_t{128} << 20;  // likewise

Facts gather(MirrorFacts mirror, Channel& source, Channel& here);

// Its parts. They need `facts.topics`, and skip a cluster that has failed.
struct Readers {
  Reader& source;
  Reader& here;
};
void gather_groups(Readers readers, Facts& facts);
void gather_samples(Readers readers, Facts& facts);
void gather_schemas(Readers readers, Facts& facts);

// Lists the groups of a cluster, and its coordinators without a leader.
void list_groups(Reader& reader, ClusterFacts& cluster);

}  // namespace barnabas::cli::verify
