#include "storage/log/segment/file_checks.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>

#include <utility>

#include "common/bytes.h"
#include "common/crc32c.h"
#include "storage/log/segment/file_names.h"

namespace barnabas::storage {

std::string epoch_checksum_name(std::string_view checkpoint) {
  return absl::StrFormat("%s.%08x.crc", std::string(kEpochCheckpointName), crc32c(checkpoint));
}

bool is_epoch_checksum_name(std::string_view name) {
  return name.starts_with(kEpochCheckpointName) && name.ends_with(".crc");
}

bool is_sound_snapshot(std::string_view bytes) {
  ByteReader in(bytes);
  const int16_t version = in.read_int16();
  const uint32_t crc = in.read_uint32();
  return in.ok() && version == 1 && crc == crc32c(bytes.substr(in.position()));
}

IndexCheck::IndexFile::IndexFile(Disk& disk, std::string file, size_t size)
    : problem{std::move(file), ""}, entry_size(size) {
  absl::StatusOr<std::string> content = read_file(disk, problem.path);
  if (!content.ok()) {
    problem.reason = absl::IsNotFound(content.status()) ? "it is missing"
                                                        : std::string(content.status().message());
  } else if (content->size() % entry_size != 0) {
    problem.reason = "its last entry is cut off";
  } else {
    bytes = *std::move(content);
  }
}

IndexCheck::IndexCheck(Disk& disk, const std::string& directory, Offset base)
    : base_(base),
      offsets_(disk, offset_path(directory, base, kOffsetIndexSuffix), OffsetEntry::kSize),
      times_(disk, offset_path(directory, base, kTimeIndexSuffix), TimeEntry::kSize) {}

// A wrong entry is never confirmed, and neither is any entry after it.
void IndexCheck::see(const kafka::BatchView& batch, uint64_t position) {
  const int64_t last = distance(base_, batch.last_offset());
  if (batch.max_timestamp() > largest_.timestamp) {
    largest_ = {batch.max_timestamp(), batch.last_offset()};
  }
  if (times_.next() != nullptr && largest_.offset == batch.last_offset()) {
    const TimeEntry entry = TimeEntry::decode(times_.next());
    if (entry.relative_offset == last && entry.timestamp == largest_.timestamp) {
      times_.confirmed += TimeEntry::kSize;
      last_indexed_timestamp_ = entry.timestamp;
    }
  }
  if (offsets_.next() != nullptr) {
    const OffsetEntry entry = OffsetEntry::decode(offsets_.next());
    if (entry.relative_last_offset == last && std::cmp_equal(entry.position, position)) {
      offsets_.confirmed += OffsetEntry::kSize;
    }
  }
}

std::vector<IndexCheck::Problem> IndexCheck::finish() {
  std::vector<Problem> problems;
  for (IndexFile* file : {&offsets_, &times_}) {
    std::string& reason = file->problem.reason;
    if (file->next() != nullptr) {
      reason = absl::StrCat("entry ", file->confirmed / file->entry_size, " matches no batch");
    } else if (file == &times_ && reason.empty() && last_indexed_timestamp_ != largest_.timestamp) {
      reason = "it lacks the largest timestamp of the segment";
    }
    if (!reason.empty()) problems.push_back(file->problem);
  }
  return problems;
}

}  // namespace barnabas::storage
