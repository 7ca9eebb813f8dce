// The input of compaction (storage/log/compaction.h): the segments to compact, and the rules.

#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/ids.h"

namespace barnabas::storage {

// From the topic's settings.
struct CompactionRules {
  double dirty_share = 0.5;                   // min.cleanable.dirty.ratio
  int64_t lag_min_ms = 0;                     // min.compaction.lag.ms
  int64_t lag_max_ms = INT64_MAX;             // max.compaction.lag.ms
  int64_t tombstone_keep_ms = 24 * 3600'000;  // delete.retention.ms
  uint64_t merged_bytes_max = 0;              // segment.bytes; 0: segments are not merged
  // Retention deletes whole segments, so merging would keep old records for as long as new ones.
  bool merge_only_emptied = false;
};

// A segment that is never written again: the batches of [base, end).
struct ClosedSegment {
  Offset base;
  Offset end;
  uint64_t size = 0;
  std::string path;  // of its log file
  // It has a `.txnindex`, which is named after it, so it is not merged into the segment before it.
  bool has_aborts = false;
};

struct CompactionPlan {
  std::vector<ClosedSegment> segments;  // oldest first, without gaps
  Offset compacted_to;                  // below this offset, keys are already unique on disk
  uint64_t generation = 0;              // a truncation makes the plan invalid (S17)
  uint64_t revision = 0;                // so does LogCompaction::redo_from() within its segments
  int32_t index_interval_bytes = 4096;
  // Recovery may replay the log from this producer snapshot on, and needs the markers there.
  Offset oldest_snapshot{INT64_MAX};
};

}  // namespace barnabas::storage
