#include "storage/disk/disk.h"

#include <algorithm>
#include <utility>

#include "common/status.h"

namespace barnabas::storage {

void ColdBytes::fetch() const {
  if (file != nullptr) return file->load(at, size);
  const absl::StatusOr<FilePtr> opened = disk->open(path, OpenMode::kRead);
  if (opened.ok()) (*opened)->load(at, std::min<uint64_t>(size, (*opened)->size()));
}

bool ColdLoads::load(const ColdBytes& cold) {
  const auto covers = [&](const Range& range) {
    return range.file.lock() == cold.file && range.at <= cold.at && cold.at < range.at + range.size;
  };
  if (cold.file != nullptr) {
    if (loaded_.size() == kMaxLoads || std::ranges::any_of(loaded_, covers)) return false;
    loaded_.push_back({cold.file, cold.at, cold.size});
  } else {
    if (!opened_.insert(cold.path).second) return false;
    loaded_.clear();
  }
  cold.fetch();
  return true;
}

void File::load(uint64_t at, size_t size) const {
  constexpr size_t kPieceBytes = size_t{256} << 10;
  std::string piece(std::min(size, kPieceBytes), '\0');
  for (size_t done = 0; done < size;) {
    const auto into = absl::MakeSpan(piece).first(std::min(size - done, piece.size()));
    const absl::StatusOr<size_t> got = read(at + done, into);
    if (!got.ok() || *got == 0) return;
    done += *got;
  }
}

std::string parent_directory(const std::string& path) {
  const size_t slash = path.rfind('/');
  if (slash == std::string::npos) return ".";
  return slash == 0 ? "/" : path.substr(0, slash);
}

absl::Status sync_directory(Disk& disk, const std::string& directory) {
  return disk.sync_and_wait({.files = {}, .directories = {directory}});
}

absl::Status unlink_if_exists(Disk& disk, const std::string& path) {
  absl::Status removed = disk.unlink(path);
  return absl::IsNotFound(removed) ? absl::OkStatus() : removed;
}

absl::StatusOr<FilePtr> write_file(Disk& disk, const std::string& path, std::string_view bytes) {
  ASSIGN_OR_RETURN(FilePtr file, disk.open(path, OpenMode::kCreate));
  RETURN_IF_ERROR(file->truncate(0));
  RETURN_IF_ERROR(file->write(0, {bytes}));
  return file;
}

absl::Status replace_file(Disk& disk, const std::string& path, std::string_view bytes) {
  const std::string aside = path + ".tmp";
  ASSIGN_OR_RETURN(FilePtr file, write_file(disk, aside, bytes));
  RETURN_IF_ERROR(disk.sync_and_wait({.files = {std::move(file)}, .directories = {}}));
  RETURN_IF_ERROR(disk.rename(aside, path));
  return sync_directory(disk, parent_directory(path));
}

absl::StatusOr<std::string> read_file(Disk& disk, const std::string& path, ColdBytes* cold) {
  const auto miss = [&] {
    *cold = {.file = nullptr, .size = SIZE_MAX, .disk = &disk, .path = path};
    return absl::UnavailableError("the file is not in memory");
  };
  if (cold != nullptr && !disk.is_name_cached(path)) return miss();
  ASSIGN_OR_RETURN(const FilePtr file, disk.open(path, OpenMode::kRead));
  std::string bytes(file->size(), '\0');
  if (cold != nullptr) {
    if (file->read_cached(0, absl::MakeSpan(bytes)) < bytes.size()) return miss();
    return bytes;
  }
  ASSIGN_OR_RETURN(const size_t got, file->read(0, absl::MakeSpan(bytes)));
  bytes.resize(got);
  return bytes;
}

}  // namespace barnabas::storage
