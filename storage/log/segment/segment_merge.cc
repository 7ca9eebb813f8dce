#include "storage/log/segment/segment_merge.h"

#include <algorithm>
#include <optional>

#include "common/probe.h"
#include "common/status.h"
#include "storage/log/segment/batch_scanner.h"
#include "storage/log/segment/file_names.h"

namespace barnabas::storage {
namespace {

// Where the sound batches at the start of the segment end.
absl::StatusOr<Offset> sound_end_of(Disk& disk, const std::string& directory, Offset base) {
  const std::string path = offset_path(directory, base, kLogSuffix);
  if (!disk.exists(path)) return base;
  ASSIGN_OR_RETURN(const FilePtr file, disk.open(path, OpenMode::kRead));
  BatchScanner batches(
      [&](uint64_t at, absl::Span<char> into) { return disk.read_uncached(path, at, into); }, 0,
      file->size());
  for (Offset end = base;;) {
    const absl::StatusOr<std::optional<kafka::BatchView>> batch = batches.next();
    if (absl::IsOutOfRange(batch.status()) || absl::IsDataLoss(batch.status())) return end;
    RETURN_IF_ERROR(batch.status());
    if (!batch->has_value() || (*batch)->base_offset() != end || !(*batch)->crc_matches()) {
      return end;
    }
    end = (*batch)->next_offset();
  }
}

absl::Status finish_merge(Disk& disk, const std::string& directory, Offset base) {
  const SyncSet its_names{.files = {}, .directories = {directory}};
  // After a kill, the rename may be in the page cache only.
  RETURN_IF_ERROR(disk.sync_and_wait(its_names));
  ASSIGN_OR_RETURN(const Offset end, sound_end_of(disk, directory, base));
  ASSIGN_OR_RETURN(const std::vector<std::string> names, disk.list(directory));
  for (const std::string& name : names) {
    const std::string suffix = name.substr(std::min(name.find('.'), name.size()));
    const std::optional<Offset> at = parse_offset_name(name, suffix);
    if (!at.has_value() || suffix.starts_with(kSnapshotSuffix)) continue;
    const bool absorbed = base < *at && *at < end;
    // The indexes may be those of the other version of the segment. They are rebuilt.
    const bool index = *at == base && (suffix.starts_with(kOffsetIndexSuffix) ||
                                       suffix.starts_with(kTimeIndexSuffix));
    if (absorbed || index) RETURN_IF_ERROR(disk.unlink(directory + "/" + name));
  }
  RETURN_IF_ERROR(disk.sync_and_wait(its_names));
  return disk.unlink(offset_path(directory, base, kMergingSuffix));
}

}  // namespace

absl::Status finish_merges(Disk& disk, const std::string& directory,
                           std::vector<std::string>& names) {
  INJECTED_BUG("storage: recovery ignores an interrupted merge", return absl::OkStatus());
  bool found = false;
  for (const std::string& name : names) {
    const std::optional<Offset> base = parse_offset_name(name, kMergingSuffix);
    // An earlier merge may have absorbed this one's segment.
    if (!base.has_value() || !disk.exists(directory + "/" + name)) continue;
    RETURN_IF_ERROR(finish_merge(disk, directory, *base));
    found = true;
  }
  if (found) {
    ASSIGN_OR_RETURN(names, disk.list(directory));
  }
  return absl::OkStatus();
}

}  // namespace barnabas::storage
