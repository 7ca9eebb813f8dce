// Makes a merge of segments safe against a crash. Compaction merges B and C into A like this:
//
//   1. write and sync A.log.cleaned.tmp, which holds the offsets of all three
//   2. create the empty file A.merging, and sync the directory
//   3. rename it to A.log, and sync the directory
//   4. remove B and C, sync the directory, and remove A.merging
//
// No offset is missing at any moment. While A.merging exists, A may overlap the segments after it.

#pragma once

#include <absl/status/status.h>

#include <string>
#include <string_view>
#include <vector>

#include "storage/disk/disk.h"

namespace barnabas::storage {

inline constexpr std::string_view kMergingSuffix = ".merging";

// Before recovery reads the segments of `directory`, whose files are `names`: completes the merges
// that a crash interrupted, and updates `names`. A segment is removed only if batches of the merged
// one cover it, and their checksums match.
absl::Status finish_merges(Disk& disk, const std::string& directory,
                           std::vector<std::string>& names);

}  // namespace barnabas::storage
