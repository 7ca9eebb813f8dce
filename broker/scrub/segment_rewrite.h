// Writes a repaired copy of a closed segment and swaps it in, as compaction does. The original
// stays untouched until the copy is synced, so a crash leaves one or the other.

#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/statusor.h>
#include <absl/types/span.h>

#include <vector>

#include "broker/scrub/patch.h"
#include "storage/disk/disk.h"
#include "storage/log/log.h"
#include "storage/log/segment/gap.h"

namespace barnabas::scrub {

// Writes and syncs the copy and its indexes under temporary names. Damaged bytes without a complete
// patch are copied as they are. Returns the gaps of the copy. Waits for the disk.
absl::StatusOr<std::vector<storage::Gap>> write_repaired_copy(
    storage::Disk& disk, const storage::SegmentSnapshot& segment, absl::Span<const Patch> patches,
    absl::FunctionRef<bool()> stopped);

// Removes a copy that was not installed.
void remove_repaired_copy(storage::Disk& disk, const storage::SegmentSnapshot& segment);

}  // namespace barnabas::scrub
