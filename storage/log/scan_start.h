// Finds the place in a segment from which recovery must scan, so that a restart after a crash does
// not read the whole active segment.
//
// The stored indexes of an active segment are not synced. After a crash each may be missing, short,
// torn, or left over from batches that were cut off. They count only up to a pair of entries that
// lies below the recovery point and that the batches confirm. Nothing before that pair is read,
// as after a clean stop: reads and the scrubber find damage there.

#pragma once

#include <cstdint>
#include <optional>

#include "storage/log/segment/epoch_cache.h"
#include "storage/log/segment/segment.h"

namespace barnabas::storage {

struct ScanStart {
  Boundary at;         // the beginning of a batch
  SegmentIndex index;  // of the batches before it
  int64_t first_timestamp = -1;
};

// Nothing if the scan must begin at the segment's first byte, or would skip less than
// `least_skipped_bytes`. Every failure has that result: the scan then reports it.
std::optional<ScanStart> find_scan_start(const SegmentHome& home, const Segment& segment,
                                         const EpochCache& epochs, Offset recovery_point,
                                         uint64_t least_skipped_bytes);

}  // namespace barnabas::storage
