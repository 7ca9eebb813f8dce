// Keeps the copy for a move from filling the disk's queue, where the syncs of producers would wait
// behind it.
//
// The copy goes in laps, each up to the high watermark that the leader had when the lap began. It
// is paced only while the laps shrink, so pacing never keeps a replica from catching up.

#pragma once

#include <cstdint>

#include "common/ids.h"

namespace barnabas::partition {

class MovePace {
 public:
  // Named limit: a paced replica fetches only with at most 1 / kShare of unflushed.bytes.max.
  static constexpr uint64_t kShare = 128;

  // After each fetch response.
  void fetched(Offset log_end, Offset high_watermark) {
    if (log_end < lap_end_ || high_watermark <= log_end) return;
    const int64_t lap = distance(log_end, high_watermark);
    if (lap > lap_ - lap_ / 4) paced_ = false;
    lap_ = lap;
    lap_end_ = high_watermark;
  }
  bool must_wait(uint64_t unflushed_bytes, uint64_t unflushed_bytes_max) const {
    return paced_ && unflushed_bytes > unflushed_bytes_max / kShare;
  }

 private:
  bool paced_ = true;
  Offset lap_end_ = kNoOffset;
  int64_t lap_ = INT64_MAX;  // its offsets
};

}  // namespace barnabas::partition
