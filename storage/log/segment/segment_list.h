// The segments of one log in offset order, and the positions where its readers stopped. The last
// segment is the active one.

#pragma once

#include <memory>
#include <vector>

#include "storage/log/segment/segment.h"

namespace barnabas::storage {

class SegmentList {
 public:
  explicit SegmentList(const SegmentHome& home) : home_(home) {}
  void recovered(std::vector<std::unique_ptr<Segment>> segments) {
    segments_ = std::move(segments);
  }

  size_t size() const { return segments_.size(); }
  Segment& operator[](size_t index) const { return *segments_[index]; }
  Segment& active() const { return *segments_.back(); }
  // The last segment that begins at or before `offset`; the first one if there is none.
  size_t index_of(Offset offset) const;
  Segment& holding(Offset offset) const { return *segments_[index_of(offset)]; }
  uint64_t bytes() const;
  // Advances `from` past closed segments that compaction has reduced to one empty batch.
  Offset skip_emptied(Offset from) const;
  // As Log::read().
  absl::StatusOr<Buffer> read(const ReadRequest& request, const EpochCache& epochs,
                              FileRead* unlocked) const;
  // Uses the headers of the batches that end in [from, below).
  absl::StatusOr<LargestTimestamp> largest_timestamp_within(Offset from, Offset below) const;
  // No batch at or above this offset can be on its way to a client as pinned pages.
  Offset pinned_end() const { return pinned_end_; }

  void set_pinned_end(Offset end) { pinned_end_ = end; }
  void add(Offset base) { segments_.push_back(std::make_unique<Segment>(home_, base, 0)); }
  void erase(size_t from, size_t to);
  void reopen(size_t index, uint64_t size);  // after its files were replaced
  void forget_positions();                   // after a segment was truncated

 private:
  // Named limit: the readers of one log that continue without an index lookup.
  static constexpr size_t kMaxHints = 32;

  // Where a reader stopped.
  struct Hint {
    Offset offset;
    const Segment* segment;
    BatchPlace batch;  // the one that holds `offset`
  };

  // Whether `read` has run, and its result is still a valid response to `request`.
  bool satisfies(const FileRead& read, const ReadRequest& request) const;
  Hint* find_hint(Offset offset, const Segment& segment) const;
  absl::StatusOr<Buffer> finish(const Segment& segment, const FileRead& read,
                                const EpochCache& epochs) const;

  const SegmentHome& home_;
  std::vector<std::unique_ptr<Segment>> segments_;
  uint64_t layout_ = 0;  // changes whenever the batch at a position may have changed
  mutable Offset pinned_end_{0};
  mutable std::vector<Hint> hints_;
  mutable size_t next_hint_ = 0;
};

}  // namespace barnabas::storage
