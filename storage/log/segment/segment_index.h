// The two indexes of a segment, in Kafka's formats (docs/reference/formats.md). The active segment
// keeps them in memory, and stores them as it grows and when it is closed. They are rebuilt from
// the batches if a file is missing or does not match.
//
//   .index      per index interval: (last offset of a batch - base, position of that batch)
//   .timeindex  per index interval: (largest timestamp so far, offset of its batch - base)
//
// Keys grow strictly. Neither file is loaded for a search.

#pragma once

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kafka/records/batch.h"
#include "storage/disk/disk.h"

namespace barnabas::storage {

struct OffsetEntry {
  static constexpr size_t kSize = 8;
  int32_t relative_last_offset;
  int32_t position;

  static OffsetEntry decode(const char* at);
  void encode(char* at) const;
  friend bool operator==(const OffsetEntry&, const OffsetEntry&) = default;
};

struct TimeEntry {
  static constexpr size_t kSize = 12;
  int64_t timestamp;
  int32_t relative_offset;

  static TimeEntry decode(const char* at);
  void encode(char* at) const;
};

// Both columns ascend, so an entry can be looked up by either.
enum class TimeColumn { kTimestamp, kOffset };

// The largest timestamp, and the last offset of the first batch that has it.
struct LargestTimestamp {
  int64_t timestamp = -1;
  Offset offset = kNoOffset;
};

// The indexes of the segment that is being written.
class SegmentIndex {
 public:
  explicit SegmentIndex(Offset base) : base_(base) {}

  // Adds the batch at `position`; call in log order. `base_offset` is separate because a leader
  // appends batches that still carry the client's base offset.
  void add(const kafka::BatchView& batch, Offset base_offset, uint64_t position,
           int32_t interval_bytes);
  // As Kafka does when it closes a segment: the last time entry names its largest timestamp.
  void seal();

  // Loads the two index files of a segment of `size` bytes, without entries beyond that size.
  // False: the files are malformed. The caller must add the batches from the last entry on again.
  bool restore(std::string_view offsets, std::string_view times, uint64_t size);
  // False if a time entry that restore() accepted is torn in its second half.
  bool time_offsets_grow() const;
  std::optional<OffsetEntry> last_offset_entry() const;

  // The last entry that is at or below the argument.
  std::optional<OffsetEntry> floor_offset(int64_t relative_offset) const;
  std::optional<TimeEntry> floor_time(TimeColumn column, int64_t most) const;
  const LargestTimestamp& largest() const { return largest_; }

  // The encoded entries, from number `first` on.
  std::string offset_bytes(size_t first = 0) const;
  std::string time_bytes(size_t first = 0) const;
  size_t memory() const {
    return offsets_.capacity() * sizeof(OffsetEntry) + times_.capacity() * sizeof(TimeEntry);
  }

 private:
  void add_time_entry();

  Offset base_;
  uint64_t bytes_since_entry_ = 0;
  LargestTimestamp largest_;
  std::vector<OffsetEntry> offsets_;
  std::vector<TimeEntry> times_;
};

// The same lookups in the index files of a closed segment. kDataLoss: the file does not hold a
// whole number of entries.
absl::StatusOr<std::optional<OffsetEntry>> floor_in_offset_index(const File& file,
                                                                 int64_t relative_offset);
absl::StatusOr<std::optional<TimeEntry>> floor_in_time_index(const File& file, TimeColumn column,
                                                             int64_t most);
absl::StatusOr<std::optional<TimeEntry>> last_of_time_index(const File& file);

}  // namespace barnabas::storage
