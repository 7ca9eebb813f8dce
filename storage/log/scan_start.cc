#include "storage/log/scan_start.h"

#include <string>
#include <utility>

#include "storage/log/segment/file_names.h"

namespace barnabas::storage {
namespace {

constexpr size_t kConfirmationReadBytes = size_t{64} << 10;

// The beginning of the batch that `entry` names, if the batches from there on confirm both entries.
// An epoch checkpoint that knows their epoch also knows all earlier ones.
std::optional<Boundary> confirm_entries(const SegmentHome& home, const Segment& segment,
                                        const EpochCache& epochs, OffsetEntry entry,
                                        TimeEntry time) {
  const std::string path = segment.path(kLogSuffix);
  const auto position = static_cast<uint64_t>(entry.position);
  BatchScanner batches(
      [&](uint64_t at, absl::Span<char> into) { return home.disk.read_uncached(path, at, into); },
      position, segment.size(), kConfirmationReadBytes);
  std::optional<Boundary> begin;
  while (true) {
    const absl::StatusOr<std::optional<kafka::BatchView>> next = batches.next();
    if (!next.ok() || !next->has_value()) return std::nullopt;
    const kafka::BatchView& batch = **next;
    if (!batch.crc_matches() || batch.leader_epoch() != epochs.epoch_at(batch.base_offset())) {
      return std::nullopt;
    }
    const int64_t last = distance(segment.base(), batch.last_offset());
    if (!begin.has_value()) {
      if (last != entry.relative_last_offset) return std::nullopt;
      begin = {position, batch.base_offset()};
    }
    if (last < time.relative_offset) continue;
    const bool agrees = last == time.relative_offset && batch.max_timestamp() == time.timestamp;
    return agrees ? begin : std::nullopt;
  }
}

}  // namespace

std::optional<ScanStart> find_scan_start(const SegmentHome& home, const Segment& segment,
                                         const EpochCache& epochs, Offset recovery_point,
                                         uint64_t least_skipped_bytes) {
  if (segment.size() <= least_skipped_bytes || recovery_point <= segment.base()) return {};
  absl::StatusOr<std::string> offsets = read_file(home.disk, segment.path(kOffsetIndexSuffix));
  absl::StatusOr<std::string> times = read_file(home.disk, segment.path(kTimeIndexSuffix));
  if (!offsets.ok() || !times.ok()) return {};
  offsets->resize(offsets->size() - offsets->size() % OffsetEntry::kSize);
  times->resize(times->size() - times->size() % TimeEntry::kSize);
  SegmentIndex index(segment.base());
  if (!index.restore(*offsets, *times, segment.size()) || !index.time_offsets_grow()) return {};

  // The time entry comes first: the time index may be the shorter file, and only up to its end is
  // the largest timestamp known.
  const std::optional<TimeEntry> time =
      index.floor_time(TimeColumn::kOffset, distance(segment.base(), recovery_point) - 1);
  if (!time.has_value()) return {};
  const std::optional<OffsetEntry> entry = index.floor_offset(time->relative_offset);
  if (!entry.has_value() || static_cast<uint64_t>(entry->position) < least_skipped_bytes) return {};
  const std::optional<Boundary> at = confirm_entries(home, segment, epochs, *entry, *time);
  const absl::StatusOr<Segment::Head> head = segment.head();
  if (!at.has_value() || !head.ok() || !index.restore(*offsets, *times, at->position + 1)) {
    return {};
  }
  return ScanStart{*at, std::move(index), head->max_timestamp};
}

}  // namespace barnabas::storage
