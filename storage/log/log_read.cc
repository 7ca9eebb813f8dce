// Reading a Log, by offset and by timestamp.

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "common/status.h"
#include "storage/log/batch_search.h"
#include "storage/log/log.h"

namespace barnabas::storage {

absl::StatusOr<Buffer> Log::read(const ReadRequest& request, ColdBytes* cold,
                                 FileRead* unlocked) const {
  const Offset from = request.from;
  RETURN_IF_ERROR(files_.usable());
  if (from < readable_start() || from > end_) {
    return absl::OutOfRangeError(absl::StrCat("read of offset ", from.value(), " of ", directory(),
                                              ", which holds ", readable_start().value(), " to ",
                                              end_.value()));
  }
  if (from == end_ || from >= request.below) return Buffer();
  if (std::optional<Buffer> cached =
          tail_.read(from, request.max_bytes, request.below, request.at_least_one)) {
    return *std::move(cached);
  }
  page_cache_.segment_read();
  const NonBlockingReads scope(home_, cold);
  return segments_.read(request, epochs_.cache(), unlocked);
}

Offset Log::segment_end(Offset offset) const {
  const size_t next = segments_.index_of(offset) + 1;
  return next < segments_.size() ? segments_[next].base() : end_;
}

absl::StatusOr<uint64_t> Log::position_of(Offset offset) const {
  Segment& segment = segments_.holding(offset);
  if (offset == segment.base()) return 0;
  if (offset == end_) return segment.size();
  ASSIGN_OR_RETURN(const std::optional<Segment::Found> found, segment.find(offset));
  return found.has_value() ? found->position : segment.size();
}

absl::StatusOr<uint64_t> Log::bytes_between(Offset from, Offset to, ColdBytes* cold) const {
  RETURN_IF_ERROR(files_.usable());
  const NonBlockingReads scope(home_, cold);
  from = std::max(from, readable_start());
  to = std::min(to, end_);
  if (from >= to) return 0;
  ASSIGN_OR_RETURN(const uint64_t first, position_of(from));
  ASSIGN_OR_RETURN(uint64_t bytes, position_of(to));
  for (size_t i = segments_.index_of(from); i < segments_.index_of(to); ++i)
    bytes += segments_[i].size();
  return bytes - first;
}

absl::StatusOr<size_t> Log::skip_older_segments(int64_t timestamp_ms, Offset below,
                                                TimestampSearch* search) const {
  size_t i = segments_.index_of(readable_start());
  if (search == nullptr) return i;
  if (std::exchange(search->generation, generation()) != generation()) search->resume = Offset{0};
  // The active segment is never skipped, because it may grow between the attempts.
  for (i = std::max(i, segments_.index_of(search->resume)); i + 1 < segments_.size(); ++i) {
    Segment& segment = segments_[i];
    search->resume = segment.base();
    ++search->segments_visited;
    if (segment.base() >= below) break;
    if (segment.size() == 0) continue;
    ASSIGN_OR_RETURN(const LargestTimestamp largest, segment.largest_timestamp());
    if (largest.timestamp >= timestamp_ms) break;
  }
  return i;
}

absl::StatusOr<std::optional<TimestampHit>> Log::find_timestamp(int64_t timestamp_ms, Offset below,
                                                                ColdBytes* cold,
                                                                TimestampSearch* search) const {
  RETURN_IF_ERROR(files_.usable());
  const NonBlockingReads scope(home_, cold);
  ASSIGN_OR_RETURN(const size_t first, skip_older_segments(timestamp_ms, below, search));
  for (size_t i = first; i < segments_.size(); ++i) {
    Segment& segment = segments_[i];
    if (segment.size() == 0 || segment.base() >= below) continue;
    ASSIGN_OR_RETURN(const LargestTimestamp largest, segment.largest_timestamp());
    if (largest.timestamp < timestamp_ms) continue;
    ASSIGN_OR_RETURN(const uint64_t position, segment.position_for_timestamp(timestamp_ms));
    BatchScanner batches = segment.scan(position);
    std::optional<Offset> expected;
    if (position == 0) expected = segment.base();
    while (true) {
      ASSIGN_OR_RETURN(const std::optional<kafka::BatchView> batch,
                       segment.next_sound(batches, expected));
      if (!batch.has_value()) break;
      if (batch->base_offset() >= below) return std::nullopt;
      if (batch->max_timestamp() < timestamp_ms || batch->last_offset() < readable_start())
        continue;
      const std::optional<RecordAt> hit =
          search == nullptr ? find_record(*batch, timestamp_ms, readable_start())
                            : search->deferred.search(*batch, timestamp_ms, readable_start());
      if (search != nullptr && search->deferred.is_due()) return std::nullopt;
      if (!hit.has_value()) continue;
      if (hit->offset >= below) return std::nullopt;
      return TimestampHit{hit->offset, hit->timestamp, epochs_.cache().epoch_at(hit->offset)};
    }
  }
  return std::nullopt;
}

absl::StatusOr<std::optional<TimestampHit>> Log::max_timestamp(Offset below, ColdBytes* cold,
                                                               TimestampSearch* search) const {
  RETURN_IF_ERROR(files_.usable());
  const NonBlockingReads scope(home_, cold);
  if (search != nullptr) below = std::min(below, search->below);
  // Loads the largest timestamp of each segment, so that the search below rarely starts again.
  RETURN_IF_ERROR(skip_older_segments(INT64_MAX, below, search).status());
  // A header may promise a timestamp that no readable record has: the log starts inside the batch,
  // or compaction has emptied it. Then the batches before and after it are searched, too.
  constexpr int kMaxBatchesOpened = 64;
  std::optional<RecordAt> best;
  std::vector<std::pair<Offset, Offset>> ranges = {{readable_start(), below}};
  for (int opened = 0; !ranges.empty() && opened < kMaxBatchesOpened;) {
    const auto [from, to] = ranges.back();
    ranges.pop_back();
    if (from >= std::min(to, end_)) continue;
    ASSIGN_OR_RETURN(const LargestTimestamp promised, segments_.largest_timestamp_within(from, to));
    if (promised.timestamp < (best.has_value() ? best->timestamp : 0)) continue;
    Segment& segment = segments_.holding(promised.offset);
    ASSIGN_OR_RETURN(const std::optional<Segment::Found> found, segment.find(promised.offset));
    if (!found.has_value()) continue;
    BatchScanner batch_there = segment.scan(found->position);
    std::optional<Offset> expected = found->base;
    ASSIGN_OR_RETURN(const std::optional<kafka::BatchView> batch,
                     segment.next_sound(batch_there, expected));
    if (!batch.has_value()) continue;
    ++opened;
    const std::optional<RecordAt> hit =
        search == nullptr ? newest_record(*batch, readable_start())
                          : search->deferred.search(*batch, std::nullopt, readable_start());
    if (search != nullptr && search->deferred.is_due()) {
      search->below = below;
      return std::nullopt;
    }
    if (hit.has_value() && hit->timestamp >= 0 &&
        (!best.has_value() || hit->timestamp > best->timestamp ||
         (hit->timestamp == best->timestamp && hit->offset < best->offset))) {
      best = hit;
    }
    if (hit.has_value() && hit->timestamp >= promised.timestamp) continue;
    ranges.emplace_back(from, batch->base_offset());
    ranges.emplace_back(batch->next_offset(), to);
  }
  if (!best.has_value()) return std::nullopt;
  return TimestampHit{best->offset, best->timestamp, epochs_.cache().epoch_at(best->offset)};
}

std::optional<Gap> Log::next_gap(Offset from) const {
  from = std::max(from, readable_start());
  for (size_t i = segments_.index_of(from); i < segments_.size(); ++i) {
    for (const Gap& gap : segments_[i].gaps()) {
      if (gap.end.offset > from) return gap;
    }
  }
  return std::nullopt;
}

}  // namespace barnabas::storage
