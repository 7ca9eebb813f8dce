#include "storage/directory/state_files.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>
#include <glog/logging.h>

#include <utility>

#include "common/crc32c.h"
#include "common/probe.h"
#include "common/status.h"

namespace barnabas::storage {
namespace {

constexpr size_t kCopyHeaderBytes = 11;

std::string copy_header(std::string_view content) {
  return absl::StrFormat("0 %08x\n", crc32c(content));
}

}  // namespace

std::string copy_text(std::string_view content) { return copy_header(content).append(content); }

std::optional<std::string> parse_copy(std::string_view text) {
  if (text.size() < kCopyHeaderBytes) return std::nullopt;
  const std::string_view content = text.substr(kCopyHeaderBytes);
  if (!text.starts_with(copy_header(content))) return std::nullopt;
  return std::string(content);
}

absl::StatusOr<std::string> read_state_file(Disk& disk, const std::string& path) {
  const absl::StatusOr<std::string> copy = read_file(disk, path + kCopySuffix);
  if (absl::IsNotFound(copy.status())) return read_file(disk, path);
  INJECTED_BUG("storage: a checkpoint is believed unverified", return read_file(disk, path));
  // Any other error says nothing about the copy, which may be newer than the file.
  RETURN_IF_ERROR(copy.status());
  if (std::optional<std::string> content = parse_copy(*copy)) return *std::move(content);
  absl::StatusOr<std::string> content = read_file(disk, path);
  if (!absl::IsNotFound(content.status())) return content;
  return absl::DataLossError(absl::StrCat(path, " is missing, and its copy is damaged"));
}

absl::StatusOr<std::string> StateFiles::read(const std::string& name) {
  MutexLock lock(mutex_);
  const std::string path = absl::StrCat(directory_, "/", name);
  ASSIGN_OR_RETURN(std::string content, read_state_file(disk_, path));
  contents_[name] = content;
  // A copy that exists must be kept current, whatever the other files say.
  if (disk_.exists(path + kCopySuffix)) has_copies_ = true;
  if (!has_copies_) return content;
  absl::Status restored = restore(name, content, /*copy_expected=*/true);
  if (!restored.ok() && !absl::IsResourceExhausted(restored)) return restored;
  return content;
}

absl::Status StateFiles::write(const std::string& name, std::string content) {
  MutexLock lock(mutex_);
  RETURN_IF_ERROR(store(name, content));
  contents_[name] = std::move(content);
  return absl::OkStatus();
}

absl::Status StateFiles::store(const std::string& name, const std::string& content) {
  const std::string path = absl::StrCat(directory_, "/", name);
  if (!has_copies_) return replace_file(disk_, path, content);
  const std::string copy = path + kCopySuffix;
  ASSIGN_OR_RETURN(const FilePtr new_file, write_file(disk_, path + ".tmp", content));
  ASSIGN_OR_RETURN(const FilePtr new_copy, write_file(disk_, copy + ".tmp", copy_text(content)));
  RETURN_IF_ERROR(disk_.sync_and_wait({.files = {new_file, new_copy}, .directories = {}}));
  RETURN_IF_ERROR(disk_.rename(copy + ".tmp", copy));
  RETURN_IF_ERROR(disk_.rename(path + ".tmp", path));
  return sync_directory(disk_, directory_);
}

absl::Status StateFiles::restore(const std::string& name, const std::string& content,
                                 bool copy_expected) {
  const std::string path = absl::StrCat(directory_, "/", name);
  const absl::StatusOr<std::string> file = read_file(disk_, path);
  const absl::StatusOr<std::string> copy = read_file(disk_, path + kCopySuffix);
  for (const absl::Status& status : {file.status(), copy.status()}) {
    if (!status.ok() && !absl::IsNotFound(status)) return status;
  }
  const bool file_is_right = file.ok() && *file == content;
  if (file_is_right && copy.ok() && *copy == copy_text(content)) return absl::OkStatus();
  const bool unfinished = read_file(disk_, path + ".tmp").value_or("") == content;
  RETURN_IF_ERROR(store(name, content));
  if (unfinished || (file_is_right && !copy_expected)) return absl::OkStatus();
  ++restored_;
  LOG(WARNING) << path << (file_is_right ? kCopySuffix : "")
               << " was damaged or missing and has been restored. Check the device (dmesg, SMART)";
  return absl::OkStatus();
}

absl::Status StateFiles::start_copies() {
  MutexLock lock(mutex_);
  has_copies_ = true;
  for (const auto& [name, content] : contents_) {
    RETURN_IF_ERROR(restore(name, content, /*copy_expected=*/false));
  }
  return absl::OkStatus();
}

absl::Status StateFiles::restore_all() {
  MutexLock lock(mutex_);
  if (!has_copies_) return absl::OkStatus();
  for (const auto& [name, content] : contents_) {
    RETURN_IF_ERROR(restore(name, content, /*copy_expected=*/true));
  }
  return absl::OkStatus();
}

}  // namespace barnabas::storage
