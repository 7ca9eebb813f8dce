// One read of batches from a segment's file, in three steps:
//
//   Segment::plan_read()     under the log's lock: finds the file and where to begin
//   FileRead::run()          needs no lock: reads, and checks lengths, offsets and CRCs (S25)
//   Segment::finish_read()   under the log's lock: checks the leader epochs, and reports damage
//
// A batch's header decides whether its records are read, so a batch that does not fit costs little.

#pragma once

#include <absl/container/inlined_vector.h>
#include <absl/status/status.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "common/buffer.h"
#include "common/ids.h"
#include "storage/disk/disk.h"

namespace barnabas::storage {

// The arguments of Log::read().
struct ReadRequest {
  Offset from;
  size_t max_bytes = 0;
  Offset below;
  bool at_least_one = false;
  // A read outside the lock may pin its batches (File::pin), if all lie below this offset. Each
  // then has a record at or after `from`, so the caller need not look at them.
  Offset pin_below{0};
};

// Where a batch begins in its file.
struct BatchPlace {
  uint64_t position = 0;
  std::optional<Offset> base = std::nullopt;  // nullopt: unknown
  size_t size = 0;                            // from its unverified header; 0: unknown
};

struct ReadPlan {
  ReadRequest request;
  BatchPlace start;        // of the batch that holds `request.from`, or of one before it
  uint64_t end = 0;        // of the bytes that may be read
  bool is_active = false;  // the segment is the log's last
};

struct ReadResult {
  // Consecutive batches with the same leader epoch.
  struct EpochRun {
    LeaderEpoch epoch;
    uint64_t position;
    // The last offsets of the first and the last batch. The log, and thus the epoch cache, may
    // start inside a batch.
    Offset first;
    Offset last;
  };
  struct Damage {
    uint64_t position;  // UINT64_MAX: at the segment's end
    std::string what;
  };

  absl::Status status;  // an I/O error, or kUnavailable after a page cache miss
  uint64_t missed_at = 0;
  size_t missed_bytes = 0;
  std::optional<Damage> damage;
  Buffer batches;
  bool is_pinned = false;
  BatchPlace next;  // of the batch after them; without any, of the one that holds `from`
  absl::InlinedVector<EpochRun, 2> epochs;
};

// Belongs to one thread at a time, and refers to nothing that the log owns.
struct FileRead {
  FilePtr file;
  ReadPlan plan;
  std::shared_ptr<const ReadResult> result;  // nullptr before run()
  uint64_t layout = 0;                       // SegmentList's, when it planned this read

  bool is_due() const { return file != nullptr && result == nullptr; }
  // With `cold`, a page cache miss ends the read and is stored there.
  void run(ColdBytes* cold);
};

}  // namespace barnabas::storage
