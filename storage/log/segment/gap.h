// Damaged parts of a segment. Reads go around a gap until the segment is repaired (broker/scrub).

#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/status.h>
#include <absl/status/statusor.h>
#include <absl/types/span.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/ids.h"
#include "kafka/records/batch.h"
#include "storage/log/segment/epoch_cache.h"

namespace barnabas::storage {

// A batch boundary: a position in a segment file, and the offset that starts there.
struct Boundary {
  uint64_t position = 0;
  Offset offset;
  friend bool operator==(const Boundary&, const Boundary&) = default;
};

// The bytes from `begin` to `end` should hold the offsets from `begin` to `end`, and do not. The
// byte range is empty if the file lacks these batches entirely.
struct Gap {
  Boundary begin;
  Boundary end;
  bool lost = false;  // no other replica could supply the records
  friend bool operator==(const Gap&, const Gap&) = default;
};

// A copy of the facts that are needed to check a segment without the log's lock.
struct SegmentSnapshot {
  uint64_t id = 0;          // changes when the segment is replaced
  uint64_t generation = 0;  // changes when the log is truncated
  std::string path;
  Offset base;
  Boundary end;
  bool closed = false;
  Offset local_start;
  Offset file_synced_end;
  EpochCache epochs;
  int32_t index_interval_bytes = 0;
  std::vector<Gap> gaps;
};

// The kDataLoss error of a read that meets `gap`.
absl::Status gap_error(const std::string& path, const Gap& gap);
// Whether `status` comes from gap_error() for a lost gap, so that a retry will not help.
bool is_lost(const absl::Status& status);

// As File::read.
using ReadAt = absl::FunctionRef<absl::StatusOr<size_t>(uint64_t at, absl::Span<char> into)>;

// The header fields of a batch that may be damaged.
struct UncheckedHeader {
  Boundary end;
  LeaderEpoch epoch;
  bool has_magic = true;  // so a torn write did not end before it
};
// nullopt if the header at `at` names another offset, or a length beyond `size`.
absl::StatusOr<std::optional<UncheckedHeader>> read_unchecked_header(ReadAt read, Boundary at,
                                                                     uint64_t size);

// Finds the first intact batch after the damage at `damaged`, in a file of `size` bytes. The batch
// passes its checksum and `fits`. nullopt: there is none.
absl::StatusOr<std::optional<Boundary>> find_intact_batch(
    ReadAt read, Boundary damaged, uint64_t size,
    absl::FunctionRef<bool(Offset base, LeaderEpoch epoch)> fits);

}  // namespace barnabas::storage
