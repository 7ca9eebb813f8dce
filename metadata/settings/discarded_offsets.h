// The topic setting discard.damaged.offsets: the operator's consent to give up damaged records
// that no replica can supply. It never affects intact records.

#pragma once

#include <absl/status/statusor.h>

#include <string>
#include <string_view>
#include <vector>

#include "common/ids.h"
#include "metadata/image.h"

namespace barnabas::metadata {

inline constexpr std::string_view kDiscardDamagedOffsets = "discard.damaged.offsets";

struct DiscardedOffsets {
  PartitionIndex partition;
  Offset first;
  Offset last;
  friend bool operator==(const DiscardedOffsets&, const DiscardedOffsets&) = default;
};

// Parses "PARTITION:FIRST-LAST,...".
absl::StatusOr<std::vector<DiscardedOffsets>> parse_discarded_offsets(std::string_view text);

std::vector<DiscardedOffsets> discarded_offsets(const Image& image, const std::string& topic,
                                                PartitionIndex partition);

// The CLI command that discards `ranges`, for use in operator messages.
std::string discard_command(const std::string& topic, const std::vector<DiscardedOffsets>& ranges);

}  // namespace barnabas::metadata
