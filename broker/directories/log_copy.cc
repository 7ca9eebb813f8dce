#include "broker/directories/log_copy.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "common/probe.h"
#include "common/status.h"
#include "storage/log/segment/file_names.h"
#include "storage/log/segment/segment_merge.h"

namespace barnabas::directories {

uint64_t LogCopyReader::begin_round(const storage::Log& log) {
  const std::map<std::string, File> before = std::exchange(files_, {});
  const auto is_unchanged = [](const File& copied, const File& current) {
    INJECTED_BUG("move: trusts a copy of a changed segment", return true);
    return copied.version == current.version;
  };
  round_.clear();
  copied_bytes_ = 0;
  uint64_t left = 0;
  const storage::SegmentList& segments = log.segments();
  for (size_t i = 0; i < segments.size(); ++i) {
    const storage::Segment& segment = segments[i];
    if (segment.staged() || segment.size() == 0) continue;
    const auto add = [&](std::string_view suffix, uint64_t size, Offset end) {
      const std::string name = segment.path(suffix).substr(directory_.size() + 1);
      File& file = files_[name] = {{log.generation(), segment.id()}, size, 0, end};
      const auto known = before.find(name);
      const bool valid = known != before.end() && is_unchanged(known->second, file);
      if (valid) file.copied = std::min(known->second.copied, size);
      if (!valid || (size != kWholeFile && file.copied < size)) round_.push_back(name);
      return file.copied;
    };
    const bool closed = i + 1 < segments.size();
    const uint64_t copied =
        add(storage::kLogSuffix, segment.size(), closed ? segments[i + 1].base() : log.end());
    copied_bytes_ += copied;
    left += segment.size() - copied;
    if (!closed) continue;
    add(storage::kOffsetIndexSuffix, kWholeFile, kNoOffset);
    add(storage::kTimeIndexSuffix, kWholeFile, kNoOffset);
  }
  return left;
}

absl::StatusOr<std::set<std::string>> LogCopyReader::make_round_final() {
  final_ = true;
  round_.clear();
  ASSIGN_OR_RETURN(const std::vector<std::string> listed, disk_.list(directory_));
  std::set<std::string> names;
  for (const std::string& name : listed) {
    if (name.ends_with(storage::kDeletedSuffix) || name.ends_with(storage::kTemporarySuffix) ||
        name.ends_with(storage::kMergingSuffix))
      continue;
    if (!files_.contains(name) && disk_.list(absl::StrCat(directory_, "/", name)).ok()) {
      return absl::FailedPreconditionError(absl::StrCat("the directory ", directory_, "/", name,
                                                        " is not part of the log; remove it"));
    }
    ASSIGN_OR_RETURN(const storage::FilePtr opened,
                     disk_.open(absl::StrCat(directory_, "/", name), storage::OpenMode::kRead));
    names.insert(name);
    File& file = files_[name];
    file.size = opened->size();
    // A closed segment's index changes only if it was damaged, and readers verify it (S35).
    if (file.copied == file.size && file.size > 0) continue;
    if (file.end == kNoOffset || file.copied > file.size) file.copied = 0;
    round_.push_back(name);
  }
  return names;
}

absl::StatusOr<std::vector<FilePiece>> LogCopyReader::read(size_t max_bytes) {
  std::vector<FilePiece> pieces;
  while (!round_.empty() && max_bytes > 0 && pieces.size() < kMaxFilesPerStep) {
    File& file = files_.at(round_.front());
    const std::string path = absl::StrCat(directory_, "/", round_.front());
    const absl::StatusOr<storage::FilePtr> opened = disk_.open(path, storage::OpenMode::kRead);
    // Until the log is closed, files may vanish or shrink. The next round sees that.
    if (!final_ && absl::IsNotFound(opened.status())) {
      round_.pop_front();
      continue;
    }
    RETURN_IF_ERROR(opened.status());
    const uint64_t end = final_ ? file.size : std::clamp((*opened)->size(), file.copied, file.size);
    FilePiece piece{round_.front(), file.copied,
                    std::string(std::min<uint64_t>(end - file.copied, max_bytes), '\0')};
    ASSIGN_OR_RETURN(const size_t got, (*opened)->read(piece.at, absl::MakeSpan(piece.bytes)));
    const bool shrank = got < piece.bytes.size();
    if (shrank && final_) return absl::DataLossError(path + " shrank after its log was closed");
    piece.bytes.resize(got);
    pieces.push_back(std::move(piece));
    file.copied += got;
    max_bytes -= got;
    if (file.end != kNoOffset) copied_bytes_ += got;
    if (file.copied < end && !shrank) continue;
    copied_end_ = std::max(copied_end_, file.end);
    round_.pop_front();
  }
  return pieces;
}

absl::Status write_pieces(storage::Disk& disk, const std::string& directory,
                          const std::vector<FilePiece>& pieces) {
  storage::SyncSet written;
  for (const FilePiece& piece : pieces) {
    ASSIGN_OR_RETURN(storage::FilePtr file, disk.open(absl::StrCat(directory, "/", piece.name),
                                                      storage::OpenMode::kCreate));
    if (file->size() < piece.at) {
      return absl::DataLossError(
          absl::StrCat("the copy of ", piece.name, " in ", directory, " has shrunk"));
    }
    if (file->size() > piece.at) RETURN_IF_ERROR(file->truncate(piece.at));
    if (!piece.bytes.empty()) RETURN_IF_ERROR(file->write(piece.at, {piece.bytes}));
    written.files.push_back(std::move(file));
  }
  if (written.files.empty()) return absl::OkStatus();
  INJECTED_BUG("move: commits a copy that is not synced", return absl::OkStatus());
  return disk.sync_and_wait(written);
}

absl::Status publish_copy(storage::Disk& disk, const std::string& directory,
                          const std::set<std::string>& names, const std::string& to) {
  ASSIGN_OR_RETURN(const std::vector<std::string> listed, disk.list(directory));
  if (!std::ranges::includes(listed, names)) {
    return absl::DataLossError("files have vanished from " + directory);
  }
  for (const std::string& name : listed) {
    if (!names.contains(name)) RETURN_IF_ERROR(disk.unlink(absl::StrCat(directory, "/", name)));
  }
  RETURN_IF_ERROR(storage::sync_directory(disk, directory));
  RETURN_IF_ERROR(disk.rename(directory, to));
  return storage::sync_directory(disk, storage::parent_directory(to));
}

}  // namespace barnabas::directories
