#include "storage/log/segment/segment.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <array>
#include <utility>

#include "common/probe.h"
#include "common/status.h"
#include "storage/log/segment/file_names.h"

namespace barnabas::storage {

Segment::Segment(const SegmentHome& home, Offset base, uint64_t size)
    : home_(home),
      base_(base),
      size_(size),
      file_size_(size),
      seen_size_(size),
      largest_is_certain_(size == 0) {
  if (size == 0) index_.emplace(base);
}

Segment::~Segment() {
  for (FileCache::Slot* slot : {&log_slot_, &offset_index_slot_, &time_index_slot_}) {
    home_.files.forget(*slot);
  }
}

std::string Segment::path(std::string_view suffix) const {
  return offset_path(home_.directory, base_,
                     staged_ && suffix == kLogSuffix ? kStagedSuffix : suffix);
}

absl::Status Segment::publish() {
  absl::Status renamed =
      home_.disk.rename(path(kLogSuffix), offset_path(home_.directory, base_, kLogSuffix));
  // An empty segment may have no file yet.
  if (!renamed.ok() && !(absl::IsNotFound(renamed) && size_ == 0)) return renamed;
  staged_ = false;
  return absl::OkStatus();
}

absl::StatusOr<FilePtr> Segment::file() const {
  return home_.files.get(
      log_slot_, home_.disk, OpenMode::kCreate, [this] { return path(kLogSuffix); }, home_.cold);
}

absl::Status Segment::damaged(uint64_t position, absl::string_view what) const {
  const std::string name = path(kLogSuffix);
  if (const Gap* gap = gap_at_byte(position)) return gap_error(name, *gap);
  suspect();
  return absl::DataLossError(absl::StrCat(
      name, " is damaged at byte ", position, ": ", what,
      "; usual cause: a failing device, or a file that was changed by hand. This replica must be "
      "rebuilt from another one"));
}

absl::Status Segment::write(absl::Span<const std::string_view> pieces) {
  ASSIGN_OR_RETURN(const FilePtr log, file());
  absl::Status status = log->write(size_, pieces);
  if (status.ok()) {
    for (const std::string_view piece : pieces) size_ += piece.size();
    file_size_ = std::max(file_size_, size_);
    return status;
  }
  // The bytes after size_ are undefined now, and recovery could mistake them for batches.
  const absl::Status restored = cut_file(size_);
  if (absl::IsResourceExhausted(status) && !restored.ok()) {
    return absl::InternalError(absl::StrCat(status.message(), "; then ", restored.message()));
  }
  return status;
}

absl::Status Segment::write_ahead(uint64_t most) {
  const uint64_t grown = size_ - std::exchange(seen_size_, size_);
  const uint64_t room = std::min(most, size_ / 2);
  if (grown == 0 || room < 4 * grown || size_ + grown <= file_size_) return absl::OkStatus();
  ASSIGN_OR_RETURN(const FilePtr log, file());
  const std::string zeros(size_ + room - file_size_, '\0');
  absl::Status written = log->write(file_size_, {zeros});
  if (absl::IsResourceExhausted(written)) return cut_file(size_);
  if (!written.ok()) return written;
  reached("storage: room was written ahead");
  file_size_ += zeros.size();
  return absl::OkStatus();
}

void Segment::added(const kafka::BatchView& batch, Offset base_offset, uint64_t position) {
  if (!first_timestamp_.has_value()) first_timestamp_ = batch.max_timestamp();
  index_->add(batch, base_offset, position, home_.index_interval_bytes);
  index_stored_ = false;
}

absl::StatusOr<std::vector<FilePtr>> Segment::close() {
  std::vector<FilePtr> files;
  if (!index_.has_value()) return files;
  index_->seal();
  saved_ = {};
  if (!index_stored_) {
    ASSIGN_OR_RETURN(files, store(*index_));
  }
  if (file_size_ > size_) {
    RETURN_IF_ERROR(cut_file(size_));
    ASSIGN_OR_RETURN(FilePtr log, file());
    files.push_back(std::move(log));
  }
  largest_ = index_->largest();
  index_.reset();
  return files;
}

absl::StatusOr<std::vector<FilePtr>> Segment::store(const SegmentIndex& index) {
  home_.files.forget(offset_index_slot_);
  home_.files.forget(time_index_slot_);
  ASSIGN_OR_RETURN(const FilePtr offsets,
                   write_file(home_.disk, path(kOffsetIndexSuffix), index.offset_bytes()));
  ASSIGN_OR_RETURN(const FilePtr times,
                   write_file(home_.disk, path(kTimeIndexSuffix), index.time_bytes()));
  return std::vector{offsets, times};
}

absl::Status Segment::save_index() {
  const auto extend = [this](std::string_view suffix, uint32_t& size,
                             std::string_view more) -> absl::Status {
    ASSIGN_OR_RETURN(const FilePtr file, home_.disk.open(path(suffix), OpenMode::kCreate));
    if (file->size() != size) RETURN_IF_ERROR(file->truncate(size));
    RETURN_IF_ERROR(file->write(size, {more}));
    size += static_cast<uint32_t>(more.size());
    return absl::OkStatus();
  };
  index_stored_ = false;
  RETURN_IF_ERROR(extend(kOffsetIndexSuffix, saved_.offset_bytes,
                         index_->offset_bytes(saved_.offset_bytes / OffsetEntry::kSize)));
  RETURN_IF_ERROR(extend(kTimeIndexSuffix, saved_.time_bytes,
                         index_->time_bytes(saved_.time_bytes / TimeEntry::kSize)));
  saved_.log_bytes = size_;
  return absl::OkStatus();
}

absl::StatusOr<bool> Segment::restore_index(SegmentIndex& index) {
  absl::StatusOr<std::string> offsets = read_file(home_.disk, path(kOffsetIndexSuffix));
  absl::StatusOr<std::string> times = read_file(home_.disk, path(kTimeIndexSuffix));
  for (const absl::Status& status : {offsets.status(), times.status()}) {
    if (!status.ok() && !absl::IsNotFound(status)) return status;
    if (!status.ok()) return false;
  }
  if (!index.restore(*offsets, *times, size_)) return false;
  const std::optional<OffsetEntry> last = index.last_offset_entry();
  largest_is_certain_ = index_from_files_ = true;
  if (!last.has_value()) return true;
  if (!entry_fits(*last).value_or(false)) return false;
  // The caller adds the batches from the last entry on again. The time index must cover the others.
  const std::optional<OffsetEntry> entry =
      index.floor_offset(distance(base_, index.largest().offset));
  if (entry.has_value() && entry != last && !entry_fits(*entry).value_or(false)) return false;
  const auto from = static_cast<uint64_t>(entry.has_value() ? entry->position : 0);
  const uint64_t to = std::min(static_cast<uint64_t>(last->position), from + kQuickCheckBytes);
  if (!confirms(index.largest(), from, to).value_or(false)) return false;
  largest_is_certain_ = std::cmp_equal(to, last->position);
  return true;
}

absl::StatusOr<Offset> Segment::activate() {
  SegmentIndex index(base_);
  ASSIGN_OR_RETURN(const bool restored, restore_index(index));
  const std::optional<OffsetEntry> last = index.last_offset_entry();
  ASSIGN_OR_RETURN(const Offset end,
                   activate_from(restored ? std::move(index) : SegmentIndex(base_)));
  index_stored_ = restored && index_->last_offset_entry() == last;
  return end;
}

absl::StatusOr<Offset> Segment::activate_from(SegmentIndex index) {
  const std::optional<OffsetEntry> last = index.last_offset_entry();
  Offset end = base_;
  BatchScanner batches = scan(last.has_value() ? static_cast<uint64_t>(last->position) : 0);
  while (true) {
    ASSIGN_OR_RETURN(const std::optional<kafka::BatchView> batch, next_whole(batches));
    if (!batch.has_value()) break;
    if (!batch->crc_matches()) {
      return damaged(batches.position(), "a batch whose checksum does not match");
    }
    if ((batches.position() == 0 || end != base_) && batch->base_offset() != end) {
      return damaged(batches.position(),
                     absl::StrCat("a batch at offset ", batch->base_offset().value(), " where ",
                                  end.value(), " should follow"));
    }
    index.add(*batch, batch->base_offset(), batches.position(), home_.index_interval_bytes);
    end = batch->next_offset();
  }
  if (size_ > 0) {
    ASSIGN_OR_RETURN(const Head first, head());
    first_timestamp_ = first.max_timestamp;
  }
  index_ = std::move(index);
  index_stored_ = false;
  saved_ = {};
  largest_.reset();
  return end;
}

absl::StatusOr<Segment::Head> Segment::head() const {
  std::array<char, kafka::kBatchHeaderSize> header;
  ASSIGN_OR_RETURN(const FilePtr log, file());
  ASSIGN_OR_RETURN(const size_t got, log->read(0, absl::MakeSpan(header)));
  if (got != header.size()) return damaged(0, "its first batch is cut off");
  const auto size = static_cast<uint64_t>(load_big_endian<int32_t>(header.data() + 8)) + 12;
  return Head{load_big_endian<int64_t>(header.data() + 35),
              load_big_endian<int32_t>(header.data() + 57), size >= size_};
}

absl::Status Segment::cut_file(uint64_t size) {
  ASSIGN_OR_RETURN(const FilePtr log, file());
  RETURN_IF_ERROR(log->truncate(size));
  size_ = file_size_ = seen_size_ = size;
  saved_.log_bytes = std::min(saved_.log_bytes, size);
  return absl::OkStatus();
}

absl::Status Segment::overwrite(uint64_t position, std::string_view batch) {
  ASSIGN_OR_RETURN(const FilePtr log, file());
  RETURN_IF_ERROR(log->write(position, {batch}));
  size_ = file_size_ = seen_size_ = std::max(size_, position + batch.size());
  return absl::OkStatus();
}

absl::StatusOr<Offset> Segment::truncate(uint64_t size) {
  std::erase_if(gaps_, [&](const Gap& gap) { return gap.begin.position >= size; });
  RETURN_IF_ERROR(cut_file(size));
  if (!gaps_.empty()) {
    index_.reset();
    largest_.reset();
    RETURN_IF_ERROR(remove_indexes());
    return kNoOffset;
  }
  if (size == 0) first_timestamp_.reset();
  SegmentIndex index(base_);
  bool known = false;
  if (index_.has_value()) {
    known = index.restore(index_->offset_bytes(), index_->time_bytes(), size_);
  } else {
    ASSIGN_OR_RETURN(known, restore_index(index));
  }
  ASSIGN_OR_RETURN(const Offset end, activate_from(known ? std::move(index) : SegmentIndex(base_)));
  RETURN_IF_ERROR(remove_indexes());
  return end;
}

// The index files describe truncated batches, and recovery could mistake new batches for those.
absl::Status Segment::remove_indexes() {
  home_.files.forget(offset_index_slot_);
  home_.files.forget(time_index_slot_);
  RETURN_IF_ERROR(unlink_if_exists(home_.disk, path(kOffsetIndexSuffix)));
  return unlink_if_exists(home_.disk, path(kTimeIndexSuffix));
}

void Segment::adopt(SegmentIndex index, std::optional<int64_t> first_timestamp) {
  index_ = std::move(index);
  index_stored_ = false;
  saved_ = {};
  first_timestamp_ = first_timestamp;
  largest_.reset();
  largest_is_certain_ = index_from_files_ = true;
}

absl::StatusOr<std::vector<FilePtr>> Segment::replace_index(const SegmentIndex& index) {
  largest_ = index.largest();
  largest_is_certain_ = true;
  return store(index);
}

absl::StatusOr<SegmentIndex> Segment::rebuild_index() {
  SegmentIndex index(base_);
  BatchScanner batches = scan(0);
  std::optional<Offset> expected = base_;
  auto gap = gaps_.begin();
  while (true) {
    for (; gap != gaps_.end() && gap->begin.offset == expected; ++gap) {
      batches.skip_to(gap->end.position);
      expected = gap->end.offset;
    }
    ASSIGN_OR_RETURN(const std::optional<kafka::BatchView> batch, next_sound(batches, expected));
    if (!batch.has_value()) break;
    index.add(*batch, batch->base_offset(), batches.position(), home_.index_interval_bytes);
  }
  if (active()) {
    adopt(index, first_timestamp_);
    return index;
  }
  index.seal();
  // On a full disk reads still work: the next one rebuilds the index again.
  (void)replace_index(index);
  return index;
}

}  // namespace barnabas::storage
