// Finding and reading in a segment.

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <array>
#include <utility>

#include "common/status.h"
#include "storage/log/segment/file_names.h"
#include "storage/log/segment/segment.h"

namespace barnabas::storage {
namespace {

// A smaller read costs as much, and would usually end inside a batch.
constexpr size_t kLeastReadBytes = 4096;

}  // namespace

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

absl::StatusOr<FileRead> Segment::plan_read(const ReadRequest& request,
                                            std::optional<BatchPlace> start) {
  ASSIGN_OR_RETURN(const Stretch intact, intact_around(request.from));
  BatchPlace place = start.value_or(BatchPlace{});
  if (!start.has_value() && request.from != base_) {
    ASSIGN_OR_RETURN(place.position, indexed_position(request.from));
  }
  if (place.position <= intact.begin.position) place = {intact.begin.position, intact.begin.offset};
  FileRead read;
  ASSIGN_OR_RETURN(read.file, file());
  read.plan = {request, place, intact.end, active()};
  return read;
}

absl::Status Segment::finish_read(const ReadResult& result, const EpochCache& epochs) const {
  RETURN_IF_ERROR(result.status);
  if (result.damage.has_value()) {
    return damaged(std::min(result.damage->position, size_), result.damage->what);
  }
  // Epochs ascend, so the batches between two of one epoch have that epoch too.
  for (const ReadResult::EpochRun& run : result.epochs) {
    for (const Offset offset : {run.first, run.last}) {
      const LeaderEpoch expected = epochs.epoch_at(offset);
      if (run.epoch == expected) continue;
      return damaged(run.position,
                     absl::StrCat("a batch of epoch ", run.epoch.value(),
                                  " where the epoch checkpoint says ", expected.value()));
    }
  }
  return absl::OkStatus();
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
