// Turns the batches of a fetch response into bytes that continue a log without a gap (S55).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "common/buffer.h"
#include "common/ids.h"

namespace barnabas::mirror {

// Named limit. One empty batch spans 2^31 offsets, and takes a segment of its own.
inline constexpr int64_t kMaxGapOffsets = int64_t{1} << 44;

struct Continuation {
  // Whole batches from the log's end on: the source's, unchanged, and empty ones for the offsets
  // that it lacks. May borrow from the response.
  Buffer batches{};
  Offset end{0};
  LeaderEpoch source_epoch = kNoLeaderEpoch;  // the highest among the source's batches
  int64_t newest_ms = -1;                     // the timestamp of the last of them
  bool lacks_records = false;                 // at or above `origin`, as after a compaction

  // Why the response's next batch was not taken. Only that of an empty continuation is final.
  enum class Flaw { kNone, kDamaged, kOldFormat, kOverlaps, kTooFar };
  Flaw flaw = Flaw::kNone;
};

// The log ends at `end`. If there is no batch, the offsets up to `fill_to` are filled.
Continuation continue_log(std::string_view records, Offset end, Offset origin, Offset fill_to);

}  // namespace barnabas::mirror
