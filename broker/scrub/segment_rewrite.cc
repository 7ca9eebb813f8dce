#include "broker/scrub/segment_rewrite.h"

#include <glog/logging.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "common/status.h"
#include "storage/log/segment/file_names.h"
#include "storage/log/segment/segment_index.h"
#include "storage/log/segment/segment_walk.h"

namespace barnabas::scrub {
namespace {

// Named limit: the copy is synced in pieces of this size, so that it never delays a flush for long.
constexpr size_t kCopyPieceBytes = size_t{4} << 20;

std::string copy_path(const storage::SegmentSnapshot& segment, std::string_view suffix) {
  return storage::offset_path(storage::parent_directory(segment.path), segment.base, suffix) +
         std::string(storage::kTemporarySuffix);
}

class SegmentCopy {
 public:
  SegmentCopy(storage::Disk& disk, const storage::SegmentSnapshot& segment)
      : disk_(disk), segment_(segment), index_(segment.base), end_{0, segment.base} {}

  absl::Status open() {
    ASSIGN_OR_RETURN(file_, create(storage::kLogSuffix));
    return absl::OkStatus();
  }

  absl::Status add(const kafka::BatchView& batch) {
    CHECK_EQ(batch.base_offset(), end_.offset);
    index_.add(batch, end_.offset, end_.position, segment_.index_interval_bytes);
    end_.offset = batch.next_offset();
    return append(batch.bytes());
  }

  absl::Status add(const storage::Gap& gap, absl::Span<const Patch> patches) {
    const auto patch = std::ranges::find_if(patches, [&](const Patch& one) {
      return one.gap().begin == gap.begin && one.gap().end == gap.end;
    });
    if (patch != patches.end()) {
      kafka::BatchStream batches(patch->bytes());
      while (const auto batch = batches.next()) RETURN_IF_ERROR(add(*batch));
      if (patch->complete()) return absl::OkStatus();
    }
    const storage::Boundary begin = end_;
    RETURN_IF_ERROR(copy_damaged_bytes(gap));
    end_.offset = gap.end.offset;
    gaps_.push_back({begin, end_, patch != patches.end() && patch->gap().lost});
    return absl::OkStatus();
  }

  absl::StatusOr<std::vector<storage::Gap>> finish() {
    CHECK_EQ(end_.offset, segment_.end.offset);
    RETURN_IF_ERROR(write_pending());
    index_.seal();
    storage::SyncSet indexes;
    for (const auto& [suffix, bytes] :
         {std::pair(storage::kOffsetIndexSuffix, index_.offset_bytes()),
          std::pair(storage::kTimeIndexSuffix, index_.time_bytes())}) {
      ASSIGN_OR_RETURN(storage::FilePtr file, create(suffix));
      RETURN_IF_ERROR(file->write(0, {bytes}));
      indexes.files.push_back(std::move(file));
    }
    RETURN_IF_ERROR(disk_.sync_and_wait(indexes));
    return std::move(gaps_);
  }

 private:
  absl::StatusOr<storage::FilePtr> create(std::string_view suffix) {
    ASSIGN_OR_RETURN(storage::FilePtr file,
                     disk_.open(copy_path(segment_, suffix), storage::OpenMode::kCreate));
    RETURN_IF_ERROR(file->truncate(0));
    return file;
  }

  // A read error ends the copy: the bytes may be readable later, and there is no other copy.
  absl::Status copy_damaged_bytes(const storage::Gap& gap) {
    const auto original = disk_.open(segment_.path, storage::OpenMode::kRead);
    if (absl::IsNotFound(original.status())) return absl::OkStatus();
    RETURN_IF_ERROR(original.status());
    std::string piece;
    for (uint64_t at = gap.begin.position; at < gap.end.position; at += kCopyPieceBytes) {
      piece.resize(std::min<uint64_t>(kCopyPieceBytes, gap.end.position - at));
      ASSIGN_OR_RETURN(const size_t got, (*original)->read(at, absl::MakeSpan(piece)));
      RETURN_IF_ERROR(append({piece.data(), got}));
    }
    return absl::OkStatus();
  }

  absl::Status append(std::string_view bytes) {
    end_.position += bytes.size();
    if (end_.position > INT32_MAX) {
      return absl::DataLossError(segment_.path + " would exceed 2 GiB after a repair");
    }
    pending_ += bytes;
    return pending_.size() < kCopyPieceBytes ? absl::OkStatus() : write_pending();
  }

  absl::Status write_pending() {
    RETURN_IF_ERROR(file_->write(end_.position - pending_.size(), {pending_}));
    pending_.clear();
    return disk_.sync_and_wait({.files = {file_}, .directories = {}});
  }

  storage::Disk& disk_;
  const storage::SegmentSnapshot& segment_;
  storage::SegmentIndex index_;
  storage::Boundary end_;
  storage::FilePtr file_;
  std::string pending_;
  std::vector<storage::Gap> gaps_;
};

}  // namespace

absl::StatusOr<std::vector<storage::Gap>> write_repaired_copy(
    storage::Disk& disk, const storage::SegmentSnapshot& segment, absl::Span<const Patch> patches,
    absl::FunctionRef<bool()> stopped) {
  CHECK(segment.closed);
  SegmentCopy copy(disk, segment);
  RETURN_IF_ERROR(copy.open());
  storage::SegmentWalk walk(disk, segment, storage::SegmentWalk::Source::kPageCache);
  while (!walk.done()) {
    if (stopped()) return absl::CancelledError("the broker is stopping");
    ASSIGN_OR_RETURN(const std::optional<kafka::BatchView> batch, walk.next());
    RETURN_IF_ERROR(batch.has_value() ? copy.add(*batch) : copy.add(walk.gaps().back(), patches));
  }
  return copy.finish();
}

void remove_repaired_copy(storage::Disk& disk, const storage::SegmentSnapshot& segment) {
  for (const std::string_view suffix :
       {storage::kLogSuffix, storage::kOffsetIndexSuffix, storage::kTimeIndexSuffix}) {
    disk.unlink(copy_path(segment, suffix)).IgnoreError();  // the next start removes it too
  }
}

}  // namespace barnabas::scrub
