// Log compaction (cleanup.policy=compact): of the records with one key, the last one stays.
//
//   [ compacted before | not yet looked at ........ )[ active segment ]
//                      ^ plan.compacted_to            ^ never touched
//
//   1. read what was not yet looked at: for each key, the offset of its last record
//   2. write every closed segment anew without what a later record has replaced; neighbours that
//      fit into one segment are merged (segment_merge.h)
//   3. Log::replace_segment() puts the new file in the place of the old one, under the log's lock
//
// Offsets stay, and so does their continuity: where batches went whole, an empty batch of the same
// epoch spans their offsets. So a compacted log is checked like any other, by contiguity and by the
// epoch checkpoint (S25), and every replica may compact by itself (docs/internals/decisions/0011).
//
// The plan ends at the last stable offset. Aborted batches go, and committed ones lose their
// transactional flag, so that a compacted range needs no markers. A marker or a tombstone goes once
// every replica has compacted past it (docs/internals/decisions/0023).
//
// A crash at any moment leaves each segment as it was or as it is to be; both hold the last record
// of each key. What is found damaged is never given a new checksum.

#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/functional/function_ref.h>
#include <absl/status/statusor.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/clock.h"
#include "common/ids.h"
#include "storage/disk/disk.h"
#include "storage/log/compaction_plan.h"
#include "storage/log/txn_index.h"

namespace barnabas::storage {

// For each key the offset of its last record, by the whole key: no two keys are taken for one.
class LatestOffsets {
 public:
  // `bytes_max`: what the keys may take, about; log.cleaner.dedupe.buffer.size.
  explicit LatestOffsets(size_t bytes_max) : bytes_max_(bytes_max) {}

  void add(std::string_view key, Offset offset);
  bool full() const { return bytes_ >= bytes_max_; }
  // Is there a later record with the key of the one at `offset`?
  bool replaced(std::string_view key, Offset offset) const;

 private:
  const size_t bytes_max_;
  size_t bytes_ = 0;
  absl::flat_hash_map<std::string, Offset> latest_;
};

struct CompactionJob {
  Disk& disk;
  const CompactionPlan& plan;
  CompactionRules rules;
  WallTime now;
  size_t keys_bytes_max = size_t{128} << 20;
  // Where the last batch of each idempotent producer that is still remembered ends. It stays, if
  // need be without records: a replica that copies this log must know the sequence it ended with.
  const absl::flat_hash_map<int64_t, Offset>& producer_ends;
  // Puts the new file in place, under the log's lock; false: the plan is void.
  absl::FunctionRef<absl::StatusOr<bool>(const ClosedSegment&)> replace;
  // Asked between batches: true ends the work, and nothing is lost by that.
  absl::FunctionRef<bool()> stopped;
  const AbortedLookup* aborted = nullptr;  // of the plan's segments; nullptr: none
  Offset all_compacted_to{0};              // by every replica
  Offset tombstones_go_below{INT64_MAX};
};

struct CompactionResult {
  Offset compacted_to = kNoOffset;  // -1: stopped, or void
  uint64_t bytes_before = 0;        // of the segments that were replaced
  uint64_t bytes_after = 0;
  std::vector<Offset> without_aborts{};  // base offsets of the segments left without ABORT markers
};

// Reads and writes files and waits for the medium: for a thread that serves nobody. kDataLoss: the
// log is damaged. kResourceExhausted: no space; the log is as it was. kNotFound: a segment is gone,
// by retention or truncation.
absl::StatusOr<CompactionResult> compact(const CompactionJob& job);

}  // namespace barnabas::storage
