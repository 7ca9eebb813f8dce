// Reads a segment file from start to end without the log's lock, and splits it into intact batches
// and gaps. A batch is intact if its offset, checksum and leader epoch are right (S25).

#pragma once

#include <absl/status/statusor.h>

#include <cstddef>
#include <optional>
#include <vector>

#include "kafka/records/batch.h"
#include "storage/disk/disk.h"
#include "storage/log/segment/batch_scanner.h"
#include "storage/log/segment/gap.h"

namespace barnabas::storage {

class SegmentWalk {
 public:
  // Named limit: a segment with more gaps is not repaired piece by piece.
  static constexpr size_t kMaxGaps = 10'000;

  // kDevice bypasses the page cache for everything that has been synced.
  enum class Source { kDevice, kPageCache };

  SegmentWalk(Disk& disk, SegmentSnapshot segment, Source source);
  SegmentWalk(const SegmentWalk&) = delete;
  SegmentWalk& operator=(const SegmentWalk&) = delete;

  // Returns the next batch, valid until the next call, or nullopt for a gap, which is then
  // gaps().back(). kDataLoss: more than kMaxGaps. Do not call after done().
  absl::StatusOr<std::optional<kafka::BatchView>> next();
  bool done() const { return at_.offset >= segment_.end.offset; }

  const SegmentSnapshot& segment() const { return segment_; }
  const std::vector<Gap>& gaps() const { return gaps_; }
  uint64_t position() const { return at_.position; }

 private:
  bool epoch_fits(Offset offset, LeaderEpoch epoch) const;
  absl::Status pass_gap();
  void restart_scanner();
  absl::StatusOr<size_t> read(uint64_t at, absl::Span<char> into);
  absl::StatusOr<size_t> read_strictly(uint64_t at, absl::Span<char> into);

  Disk& disk_;
  const SegmentSnapshot segment_;
  Source source_;
  FilePtr file_;
  Boundary at_;
  std::optional<BatchScanner> batches_;
  std::vector<Gap> gaps_;
};

}  // namespace barnabas::storage
