#include "storage/log/segment/segment_walk.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "common/status.h"

namespace barnabas::storage {

SegmentWalk::SegmentWalk(Disk& disk, SegmentSnapshot segment, Source source)
    : disk_(disk), segment_(std::move(segment)), source_(source), at_{0, segment_.base} {
  restart_scanner();
}

void SegmentWalk::restart_scanner() {
  batches_.emplace([this](uint64_t at, absl::Span<char> into) { return read(at, into); },
                   at_.position, segment_.end.position);
}

absl::StatusOr<size_t> SegmentWalk::read_strictly(uint64_t at, absl::Span<char> into) {
  if (source_ == Source::kDevice) return disk_.read_uncached(segment_.path, at, into);
  if (file_ == nullptr) {
    ASSIGN_OR_RETURN(file_, disk_.open(segment_.path, OpenMode::kRead));
  }
  return file_->read(at, into);
}

// A missing file reads as empty and a bad sector as zeros, so both become gaps.
absl::StatusOr<size_t> SegmentWalk::read(uint64_t at, absl::Span<char> into) {
  absl::StatusOr<size_t> whole = read_strictly(at, into);
  if (absl::IsNotFound(whole.status())) return 0;
  if (!absl::IsInternal(whole.status())) return whole;
  size_t done = 0;
  size_t unreadable = 0;
  while (done < into.size()) {
    const absl::Span<char> block = into.subspan(done, kBlockBytes - (at + done) % kBlockBytes);
    const absl::StatusOr<size_t> got = read_strictly(at + done, block);
    if (got.ok() && *got < block.size()) return done + *got;
    if (!got.ok()) {
      std::ranges::fill(block, '\0');
      unreadable += block.size();
    }
    done += block.size();
  }
  // More than bad sectors: the device may be gone.
  if (unreadable >= std::min<uint64_t>(BatchScanner::kReadBytes, segment_.end.position)) {
    return whole;
  }
  return done;
}

// The epoch checkpoint may begin at the log start offset, in the middle of a batch.
bool SegmentWalk::epoch_fits(Offset offset, LeaderEpoch epoch) const {
  const LeaderEpoch known = segment_.epochs.epoch_at(offset);
  return known == epoch || (known == kNoLeaderEpoch && offset < segment_.local_start);
}

absl::StatusOr<std::optional<kafka::BatchView>> SegmentWalk::next() {
  if (source_ == Source::kDevice && at_.offset >= segment_.file_synced_end) {
    source_ = Source::kPageCache;
    restart_scanner();
  }
  absl::StatusOr<std::optional<kafka::BatchView>> read = batches_->next();
  if (!read.ok() && !absl::IsOutOfRange(read.status()) && !absl::IsDataLoss(read.status())) {
    return read;
  }
  if (read.ok() && read->has_value()) {
    const kafka::BatchView& batch = **read;
    if (batch.base_offset() == at_.offset && batch.last_offset_delta() >= 0 &&
        batch.next_offset() <= segment_.end.offset && batch.crc_matches() &&
        epoch_fits(batch.last_offset(), batch.leader_epoch())) {
      at_ = {batches_->next_position(), batch.next_offset()};
      return read;
    }
  }
  RETURN_IF_ERROR(pass_gap());
  return std::nullopt;
}

absl::Status SegmentWalk::pass_gap() {
  if (gaps_.size() == kMaxGaps) {
    return absl::DataLossError(
        absl::StrCat(segment_.path, " is damaged in more than ", kMaxGaps, " places"));
  }
  ASSIGN_OR_RETURN(
      const std::optional<Boundary> intact,
      find_intact_batch([this](uint64_t at, absl::Span<char> into) { return read(at, into); }, at_,
                        segment_.end.position,
                        [this](Offset base, LeaderEpoch epoch) {
                          return base < segment_.end.offset && epoch_fits(base, epoch);
                        }));
  gaps_.push_back({at_, intact.value_or(segment_.end)});
  at_ = gaps_.back().end;
  restart_scanner();
  return absl::OkStatus();
}

}  // namespace barnabas::storage
