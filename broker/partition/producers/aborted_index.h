// The aborted transactions of one log, in one part for each segment that holds ABORT markers.
//
// A part is stored as the segment's `.txnindex`, just before each producer snapshot. Kafka's format
// has no checksum and cannot show that a file is missing, so the snapshot lists the parts with
// their checksums (Summary). A file may have grown since: only the listed prefix counts.
//
// Not thread-safe: the caller holds the partition lock.

#pragma once

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include <cstdint>
#include <vector>

#include "common/invariant.h"
#include "storage/log/log.h"
#include "storage/log/segment/txn_index.h"

namespace barnabas::partition {

class AbortedIndex {
 public:
  // Named limit: cached entries, not counting the newest part, the part in use and unstored parts.
  static constexpr size_t kMaxCached = 65'536;

  struct Summary {
    Offset base;  // the segment's base offset
    Offset last;  // the newest marker
    uint32_t count = 0;
    uint32_t crc = 0;
  };

  explicit AbortedIndex(size_t max_cached = kMaxCached) : max_cached_(max_cached) {}

  bool has_segment(Offset base) const;
  bool empty() const { return parts_.empty(); }
  // `base`: the base offset of the marker's segment. Markers come in log order.
  void add(Offset base, const storage::AbortedTransaction& aborted);
  // The transactions that overlap [from, to). kDataLoss: a file is damaged or missing.
  // `cold`: as in Log::read.
  absl::StatusOr<std::vector<storage::AbortedTransaction>> overlapping(
      const storage::Log& log, Offset from, Offset to, storage::ColdBytes* cold = nullptr);
  // The number of entries for the segment at `base` if it has the newest part, otherwise 0.
  size_t newest_count(Offset base) const;

  void clear() { parts_.clear(); }
  void drop_below(Offset local_start);
  // Returns false if that segment has no part.
  bool drop_segment(Offset base);

  std::vector<Summary> summaries() const;
  // Replaces the whole index and checks every file. kDataLoss: a file is damaged or missing.
  absl::Status restore(const storage::Log& log, const std::vector<Summary>& summaries);
  // kRestorable: the file is damaged, and the next store() rewrites it from memory.
  enum class FileState { kSound, kRestorable, kLost };
  FileState check_file(const storage::Log& log, Offset base);
  // Makes the log's files equal to this index.
  absl::Status store(storage::Log& log);
  const char* broken_invariant() const { return invariants_.broken(); }

 private:
  struct Part {
    Summary summary;
    Offset first;  // the lowest first offset
    bool stored = false;
    std::vector<storage::AbortedTransaction> entries{};  // empty: not in memory
  };

  absl::Status load(const storage::Log& log, Part& part, storage::ColdBytes* cold = nullptr);
  void evict(const Part* in_use);

  size_t max_cached_;
  std::vector<Part> parts_;  // ascending
  Invariants invariants_;
};

}  // namespace barnabas::partition
