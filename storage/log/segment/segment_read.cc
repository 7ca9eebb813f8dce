// Finding and reading in a segment.

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <array>
#include <utility>

#include "common/probe.h"
#include "common/status.h"
#include "storage/log/segment/file_names.h"
#include "storage/log/segment/segment.h"

namespace barnabas::storage {
namespace {

// A smaller read costs as much, and would usually end inside a batch.
constexpr size_t kLeastReadBytes = 4096;

}  // namespace

// The result of searching one buffer of the file for the batches of a ReadRequest.
struct Segment::Walk {
  absl::Status status;
  size_t first = 0;  // [first, end): the whole batches to return
  size_t end = 0;
  Offset next;
  bool satisfied = false;  // more bytes would not change the result
  // If the bytes end inside a batch that matters: where it begins, its size, and its base offset if
  // that is known.
  size_t cut_at = 0;
  size_t cut_size = 0;
  std::optional<Offset> expected;
};

absl::StatusOr<bool> Segment::entry_fits(const OffsetEntry& entry) const {
  const auto position = static_cast<uint64_t>(entry.position);
  if (entry.position < 0 || position + kafka::kBatchHeaderSize > size_) return false;
  std::array<char, kafka::kBatchHeaderSize> header;
  ASSIGN_OR_RETURN(const FilePtr log, file());
  ASSIGN_OR_RETURN(const size_t got, read_at(log, position, absl::MakeSpan(header)));
  if (got != header.size() || header[16] != kafka::kBatchMagic) return false;
  const int64_t last =
      load_big_endian<int64_t>(header.data()) + load_big_endian<int32_t>(header.data() + 23);
  return last == base_.value() + entry.relative_last_offset;
}

// An index in memory may come from its file, so it is checked too.
absl::StatusOr<std::optional<OffsetEntry>> Segment::checked_floor(Offset offset) {
  std::optional<OffsetEntry> entry;
  if (index_.has_value()) {
    entry = index_->floor_offset(distance(base_, offset));
  } else {
    ASSIGN_OR_RETURN(const FilePtr index, index_file(offset_index_slot_, kOffsetIndexSuffix));
    ASSIGN_OR_RETURN(entry, floor_in_offset_index(*index, distance(base_, offset)));
  }
  if (!entry.has_value()) return entry;
  ASSIGN_OR_RETURN(const bool fits, entry_fits(*entry));
  if (!fits) return absl::DataLossError("an index entry points at no such batch");
  return entry;
}

absl::StatusOr<uint64_t> Segment::indexed_position(Offset offset) {
  absl::StatusOr<std::optional<OffsetEntry>> entry = checked_floor(offset);
  if (absl::IsNotFound(entry.status()) || absl::IsDataLoss(entry.status())) {
    ASSIGN_OR_RETURN(const SegmentIndex rebuilt, rebuild_index());
    entry = rebuilt.floor_offset(distance(base_, offset));
  }
  if (!entry.ok()) return entry.status();
  return entry->has_value() ? static_cast<uint64_t>((*entry)->position) : 0;
}

absl::StatusOr<std::optional<Segment::Found>> Segment::find(Offset offset) {
  ASSIGN_OR_RETURN(const uint64_t start, position_before(offset));
  // The batch lies within one index interval of `start`.
  BatchScanner batches =
      scan(start, static_cast<size_t>(home_.index_interval_bytes) + kLeastReadBytes);
  std::optional<Offset> expected;
  ASSIGN_OR_RETURN(const Stretch intact, intact_around(offset));
  if (start == intact.begin.position) expected = intact.begin.offset;
  while (true) {
    ASSIGN_OR_RETURN(const std::optional<kafka::BatchView> batch, next_whole(batches));
    if (!batch.has_value()) return std::nullopt;
    RETURN_IF_ERROR(continues(*batch, expected, batches.position()));
    expected = batch->next_offset();
    if (batch->last_offset() >= offset) {
      return Found{batches.position(), batch->base_offset(), batch->last_offset()};
    }
  }
}

absl::StatusOr<std::optional<kafka::BatchView>> Segment::next_whole(BatchScanner& batches) const {
  absl::StatusOr<std::optional<kafka::BatchView>> batch = batches.next();
  if (!absl::IsOutOfRange(batch.status()) && !absl::IsDataLoss(batch.status())) return batch;
  return damaged(batches.position(), batch.status().message());
}

absl::Status Segment::continues(const kafka::BatchView& batch, std::optional<Offset> expected,
                                uint64_t position) const {
  if (!expected.has_value() || batch.base_offset() == *expected) return absl::OkStatus();
  return damaged(position, absl::StrCat("offset ", batch.base_offset().value(), " where ",
                                        expected->value(), " should follow"));
}

absl::StatusOr<std::optional<kafka::BatchView>> Segment::next_sound(
    BatchScanner& batches, std::optional<Offset>& expected) const {
  ASSIGN_OR_RETURN(const std::optional<kafka::BatchView> batch, next_whole(batches));
  if (!batch.has_value()) return batch;
  RETURN_IF_ERROR(continues(*batch, expected, batches.position()));
  if (!batch->crc_matches()) {
    return damaged(batches.position(), "a batch whose checksum does not match");
  }
  expected = batch->next_offset();
  return batch;
}

Segment::Walk Segment::walk(std::string_view bytes, uint64_t position,
                            std::optional<Offset> expected, const ReadRequest& request,
                            const EpochCache& epochs) const {
  Walk walk;
  walk.expected = expected;
  kafka::BatchStream batches(bytes);
  size_t at = 0;
  while (const std::optional<kafka::BatchView> batch = batches.next()) {
    const size_t behind = at + batch->size();
    walk.status = continues(*batch, walk.expected, position + at);
    if (!walk.status.ok()) return walk;
    walk.expected = batch->next_offset();
    if (batch->last_offset() >= request.from) {
      if (walk.end == 0) walk.first = walk.end = at;
      const bool fits = behind - walk.first <= request.max_bytes ||
                        (walk.end == walk.first && request.at_least_one);
      if (batch->last_offset() >= request.below || !fits) {
        walk.satisfied = true;
        // Verify even for an empty result, which a damaged header could have caused.
        if (walk.end == walk.first) walk.status = verify(batch->bytes(), position + at, epochs);
        break;
      }
      walk.end = behind;
      walk.next = batch->next_offset();
    }
    at = behind;
  }
  if (!walk.status.ok()) return walk;
  if (walk.end > walk.first) {
    // The next read deals with any damage or partial batch after these batches.
  } else if (absl::IsDataLoss(batches.status())) {
    walk.status = damaged(position + at, batches.status().message());
  } else if (!walk.satisfied && position + at < size_) {
    walk.cut_at = at;
    walk.cut_size = kafka::BatchView::peek_size(bytes.substr(at)).value_or(0);
    if (position + at + walk.cut_size > size_) {
      walk.status = damaged(position + at, "a batch that reaches beyond the end of the file");
    }
  }
  if (walk.status.ok() && walk.end > walk.first) {
    walk.status =
        verify(bytes.substr(walk.first, walk.end - walk.first), position + walk.first, epochs);
  }
  return walk;
}

// Runs on every file read (S25): the kernel may have evicted and reread any page, even one that
// this process wrote. It costs 3 % of a fetch (docs/reference/performance.md).
absl::Status Segment::verify(std::string_view batches, uint64_t position,
                             const EpochCache& epochs) const {
  INJECTED_BUG("storage: a cold read is not verified", return absl::OkStatus());
  kafka::BatchStream stream(batches);
  uint64_t at = position;
  while (const std::optional<kafka::BatchView> batch = stream.next()) {
    if (!batch->crc_matches()) return damaged(at, "a batch whose checksum does not match");
    // Use the last offset: the log, and thus the epoch cache, may start inside the batch.
    const LeaderEpoch expected = epochs.epoch_at(batch->last_offset());
    if (batch->leader_epoch() != expected) {
      return damaged(at, absl::StrCat("a batch of epoch ", batch->leader_epoch().value(),
                                      " where the epoch checkpoint says ", expected.value()));
    }
    at += batch->size();
  }
  return absl::OkStatus();
}

absl::StatusOr<Segment::Slice> Segment::read(const ReadRequest& request, uint64_t position,
                                             bool exact, const EpochCache& epochs) {
  ASSIGN_OR_RETURN(const Stretch intact, intact_around(request.from));
  position = std::max(position, intact.begin.position);
  ASSIGN_OR_RETURN(const FilePtr log, file());
  const size_t slack = exact ? 0 : static_cast<size_t>(home_.index_interval_bytes);
  size_t wanted = std::max(request.max_bytes + slack, kLeastReadBytes);
  std::optional<Offset> expected;
  if (exact) expected = request.from;
  if (position == intact.begin.position) expected = intact.begin.offset;
  while (position < intact.end) {
    wanted = static_cast<size_t>(std::min<uint64_t>(wanted, intact.end - position));
    // Not zeroed: the read fills it.
    auto bytes = std::make_shared_for_overwrite<char[]>(wanted);
    ASSIGN_OR_RETURN(const size_t got, read_at(log, position, absl::MakeSpan(bytes.get(), wanted)));
    if (got < wanted) return damaged(position + got, "the file is shorter than it was");
    const Walk found = walk({bytes.get(), wanted}, position, expected, request, epochs);
    RETURN_IF_ERROR(found.status);
    if (found.end > found.first) {
      const std::string_view batches(bytes.get() + found.first, found.end - found.first);
      return Slice{Buffer(std::move(bytes), batches), position + found.end, found.next};
    }
    if (found.satisfied) return Slice{};
    if (position + wanted == intact.end && found.cut_size == 0 && found.cut_at == 0) break;
    // The partial batch either lies before `from`, or is the first one to return and is large.
    position += found.cut_at;
    expected = found.expected;
    wanted = std::max({found.cut_size, request.max_bytes, kLeastReadBytes});
  }
  return damaged(size_, absl::StrCat("it ends without the offset ", request.from.value()));
}

absl::StatusOr<LargestTimestamp> Segment::largest_timestamp_within(Offset from, Offset below) {
  ASSIGN_OR_RETURN(LargestTimestamp largest, largest_timestamp());
  if (largest.timestamp < 0 || (largest.offset >= from && largest.offset < below)) return largest;
  const Offset last = advance(below, int64_t{-1});
  ASSIGN_OR_RETURN(const std::optional<TimeEntry> entry,
                   floor_time(TimeColumn::kOffset, distance(base_, last)));
  largest = {};
  if (entry.has_value() && advance(base_, int64_t{entry->relative_offset}) >= from) {
    largest = {entry->timestamp, advance(base_, int64_t{entry->relative_offset})};
  }
  // If the indexed maximum lies before `from`, the index cannot help, so scan the whole range.
  ASSIGN_OR_RETURN(const uint64_t position,
                   position_before(largest.timestamp < 0 ? std::max(from, base_) : last));
  BatchScanner batches = scan(position);
  std::optional<Offset> expected;
  if (position == 0) expected = base_;
  while (true) {
    ASSIGN_OR_RETURN(const std::optional<kafka::BatchView> batch, next_sound(batches, expected));
    if (!batch.has_value() || batch->last_offset() >= below) return largest;
    if (batch->last_offset() >= from && batch->max_timestamp() > largest.timestamp) {
      largest = {batch->max_timestamp(), batch->last_offset()};
    }
  }
}

absl::StatusOr<uint64_t> Segment::position_for_timestamp(int64_t timestamp) {
  ASSIGN_OR_RETURN(const std::optional<TimeEntry> entry,
                   floor_time(TimeColumn::kTimestamp, timestamp));
  if (!entry.has_value()) return 0;
  return position_before(advance(base_, int64_t{entry->relative_offset}));
}

}  // namespace barnabas::storage
