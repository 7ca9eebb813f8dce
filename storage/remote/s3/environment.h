// The configuration of the AWS tools: variables, and the profile in their files.

#pragma once

#include <absl/status/statusor.h>

#include <map>
#include <string>

#include "storage/disk/disk.h"
#include "storage/remote/s3/profile.h"

namespace barnabas::storage::s3 {

inline constexpr size_t kMaxCredentialFileBytes = size_t{1} << 20;

using Environment = std::map<std::string, std::string>;

// A value that is empty counts as absent. Mounted secrets often end with a line break.
std::string value_of(const std::map<std::string, std::string>& values, const std::string& name,
                     const std::string& otherwise = "");
bool is_true(const Environment& environment, const std::string& name);

// Of at most kMaxCredentialFileBytes.
absl::StatusOr<std::string> read_small_file(Disk& disk, const std::string& path);
// The profile that AWS_PROFILE names, or the default one. A file that is absent counts as empty.
absl::StatusOr<Profile> read_profile(const Environment& environment, Disk& disk);
// Adds the profile's endpoint, CA and web identity under the names of their variables, where those
// are not set. An unreadable profile adds nothing.
Environment with_profile(Environment environment, Disk& disk);

}  // namespace barnabas::storage::s3
