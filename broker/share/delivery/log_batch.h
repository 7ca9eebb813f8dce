// The part of a record batch's header that delivery needs.

#pragma once

#include <cstdint>

namespace barnabas::share {

struct LogBatch {
  int64_t first = 0;
  int64_t end = 0;
  bool deliverable = true;    // false: a marker, an aborted batch, or one without records
  int64_t timestamp_ms = -1;  // the newest of its records; negative: none
  int32_t removed = 0;        // how many of its offsets have lost their record to compaction
};

}  // namespace barnabas::share
