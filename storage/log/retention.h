// Decides which segments retention may delete; does no I/O. It goes from the oldest segment and
// stops at the first one to keep, so a log loses only a prefix. A segment is deleted because of:
//
//   age    its newest record (without timestamps, its file) is older than keep_ms
//   size   the log is still at least keep_bytes without it
//   start  it ends at or below the log start offset
//
// A segment with offsets at or above the limit is always kept, whatever its timestamps, because
// those records may not be committed and on disk yet.

#pragma once

#include <cstdint>

#include "common/clock.h"
#include "common/ids.h"

namespace barnabas::storage {

struct SegmentFacts {
  Offset base;
  Offset end;  // one past its last offset
  uint64_t bytes = 0;
  int64_t newest_ms = -1;  // the timestamp that determines its age; -1: unknown
};

struct RetentionRules {
  int64_t keep_ms = -1;     // -1: for ever
  int64_t keep_bytes = -1;  // -1: any size
  // A segment with a timestamp in the future is as old as its file. For logs with a second copy.
  bool ignores_future = false;
};

class Retention {
 public:
  // `log_bytes`: the total size of all segments.
  Retention(const RetentionRules& rules, Offset local_start, Offset limit, uint64_t log_bytes,
            WallTime now)
      : rules_(rules), local_start_(local_start), limit_(limit), left_(log_bytes), now_(now) {}

  // Does the age of segments matter? Looking it up may cost a read.
  bool asks_for_age() const { return rules_.keep_ms >= 0; }
  // Whether `segment` may be deleted. Call for each segment in order, oldest first.
  bool may_delete(const SegmentFacts& segment);

 private:
  const RetentionRules rules_;
  const Offset local_start_;
  const Offset limit_;
  uint64_t left_;
  const WallTime now_;
  bool ended_ = false;
};

}  // namespace barnabas::storage
