// Computes a partition's new offset for the CLI, the console and the drop-in Kafka tools.

#pragma once

#include <cstdint>
#include <optional>

#include "client/operations/arguments.h"

namespace barnabas::client {

struct KnownOffsets {
  int64_t start = 0;
  int64_t end = 0;
  std::optional<int64_t> current = {};  // the group's; without it, a shift counts from the end
  // For a time: the first record at or after it. Negative: there is none, and the end is used.
  int64_t at_time = -1;
};

struct NewOffset {
  int64_t wanted = 0;  // may be outside the log
  int64_t offset = 0;  // the nearest offset in start..end
};

NewOffset resolve_position(const Position& position, const KnownOffsets& known);

}  // namespace barnabas::client
