// Removes the directories of former replicas: "-delete" as soon as possible, "-stray" (S8) after a
// retention time. Both are removed a few files at a time, because unlinking a large file may take
// milliseconds.
//
// A stray's file `stray-since` holds the start of that time: "0", then the time in milliseconds. If
// the file is missing or its time is in the future, the retention time starts now. With `checksums`
// the file has the form of a copy (state_files.h), and any other form counts as absent.

#pragma once

#include <absl/status/statusor.h>

#include <optional>
#include <string>

#include "common/clock.h"
#include "storage/disk/disk.h"

namespace barnabas::storage {

inline constexpr char kDeleteSuffix[] = "-delete";
inline constexpr char kStraySuffix[] = "-stray";
inline constexpr char kKeptSuffix[] = "-kept";  // never removed
inline constexpr char kTrashSuffix[] =
    "-trash";  // a deleted topic; the broker ends its grace period
inline constexpr char kStraySinceName[] = "stray-since";

// nullopt: `text` is not a valid stray-since file. Older files have no checksum.
std::optional<WallTime> parse_stray_since(const std::string& text, bool checksums);

// Removes at most `at_most` files of the leftover directories in `path`; true if more are due now.
// Without `now`, strays stay. Does not sync: a later call removes any file that a crash brings
// back.
absl::StatusOr<bool> remove_leftovers_in(Disk& disk, const std::string& path,
                                         std::optional<WallTime> now, Duration stray_keep,
                                         size_t at_most);

}  // namespace barnabas::storage
