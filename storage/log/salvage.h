// Questions that recovery asks about the bytes at a batch that has failed its checks. Above the
// recovery point, that batch is either damaged or was never written completely.

#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/statusor.h>

#include <cstdint>
#include <optional>

#include "storage/log/segment/gap.h"

namespace barnabas::storage {

// Whether an incomplete write explains the batch at `at`, in a file of `size` bytes: the file ends
// inside it, or its part of some sector is all zeros. A flipped bit looks like neither.
absl::StatusOr<bool> looks_torn(ReadAt read, Boundary at, uint64_t size);

// Where the batch at `at` ends, if it was written completely and one field has changed since.
absl::StatusOr<std::optional<UncheckedHeader>> measure_damaged_batch(ReadAt read, Boundary at,
                                                                     uint64_t size);

// As find_intact_batch(), but never a batch inside a record of the batch at `damaged`.
absl::StatusOr<std::optional<Boundary>> find_batch_after(
    ReadAt read, Boundary damaged, uint64_t size,
    absl::FunctionRef<bool(Offset base, LeaderEpoch epoch)> fits);

}  // namespace barnabas::storage
