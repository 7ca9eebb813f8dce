#include "storage/directory/leftovers.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <optional>
#include <vector>

#include "common/status.h"
#include "storage/directory/state_files.h"

namespace barnabas::storage {
namespace {

constexpr absl::string_view kVersionLine = "0\n";

absl::Status write_since(Disk& disk, const std::string& file, WallTime now) {
  std::string text = absl::StrCat(std::string(kVersionLine), now.time_since_epoch().count(), "\n");
  return write_file(disk, file, copy_text(text)).status();
}

absl::StatusOr<bool> is_due(Disk& disk, const std::string& stray, WallTime now, Duration keep) {
  const std::string file = absl::StrCat(stray, "/", kStraySinceName);
  const absl::StatusOr<std::string> text = read_file(disk, file);
  if (!text.ok() && !absl::IsNotFound(text.status())) return text.status();
  const std::optional<WallTime> since =
      text.ok() ? parse_stray_since(*text, /*checksums=*/true) : std::nullopt;
  if (!since.has_value() || *since > now) {
    absl::Status written = write_since(disk, file, now);
    // The retention time starts once there is space. A full disk must not block other removals.
    if (!written.ok() && !absl::IsResourceExhausted(written)) return written;
    return keep == Duration::zero();
  }
  return now - *since >= keep;
}

// True if the directory is gone.
absl::StatusOr<bool> remove_some(Disk& disk, const std::string& directory, size_t& left) {
  ASSIGN_OR_RETURN(const std::vector<std::string> names, disk.list(directory));
  for (const std::string& name : names) {
    if (left == 0) return false;
    --left;
    RETURN_IF_ERROR(disk.unlink(absl::StrCat(directory, "/", name)));
  }
  RETURN_IF_ERROR(disk.remove_directory(directory));
  return true;
}

}  // namespace

std::optional<WallTime> parse_stray_since(const std::string& text, bool checksums) {
  const std::string content = checksums ? parse_copy(text).value_or("") : text;
  const absl::string_view rest = content;
  int64_t milliseconds = 0;
  if (rest.substr(0, kVersionLine.size()) != kVersionLine) return std::nullopt;
  if (!absl::SimpleAtoi(rest.substr(kVersionLine.size()), &milliseconds)) return std::nullopt;
  return WallTime(std::chrono::milliseconds(milliseconds));
}

absl::StatusOr<bool> remove_leftovers_in(Disk& disk, const std::string& path,
                                         std::optional<WallTime> now, Duration stray_keep,
                                         size_t at_most) {
  ASSIGN_OR_RETURN(const std::vector<std::string> names, disk.list(path));
  size_t left = at_most;
  for (const std::string& name : names) {
    std::string directory = absl::StrCat(path, "/", name);
    if (name.ends_with(kStraySuffix)) {
      if (!now.has_value()) continue;
      ASSIGN_OR_RETURN(const bool due, is_due(disk, directory, *now, stray_keep));
      if (!due) continue;
      LOG(INFO) << directory << " was set aside and has expired: removing it";
      // Rename first, so that a partly removed directory is never mistaken for a replica.
      const std::string doomed =
          directory.substr(0, directory.size() + 1 - sizeof kStraySuffix) + kDeleteSuffix;
      RETURN_IF_ERROR(disk.rename(directory, doomed));
      directory = doomed;
    } else if (!name.ends_with(kDeleteSuffix)) {
      continue;
    }
    ASSIGN_OR_RETURN(const bool gone, remove_some(disk, directory, left));
    if (!gone) return true;
  }
  return false;
}

}  // namespace barnabas::storage
