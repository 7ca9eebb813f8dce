// The first step of a start: reads the version of each kind of file, and writes nothing. Recovery
// would treat an unknown format as a torn or missing file, and discard it.
//
// A file that is unreadable, or has no plausible version, passes. Recovery reports it as damage.
// Once a broker's files have copies, only the recorded level counts: a release records its level
// before it writes a new format, so a higher version in another file is a bad bit.

#pragma once

#include <absl/status/status.h>

#include <cstdint>
#include <string>

#include "storage/disk/disk.h"

namespace barnabas::storage {

// FailedPrecondition if the data directory `path` holds a newer format, or records a
// `metadata.version` above `newest_level`.
absl::Status check_formats(Disk& disk, const std::string& path, int32_t newest_level);

// The error for a file whose `what` ("journal format") is `found`, where `newest` is supported.
absl::Status newer_format(const std::string& file, const char* what, int found, int newest);

// Up to `size` bytes from position `at`; empty if the file cannot be read.
std::string peek_file(Disk& disk, const std::string& path, uint64_t at, size_t size);

}  // namespace barnabas::storage
