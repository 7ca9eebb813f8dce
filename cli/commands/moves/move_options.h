// The flags that the commands which move partitions have in common.

#pragma once

#include <cstdint>
#include <optional>

#include "cli/framework/command.h"

namespace barnabas::cli {

struct MoveOptions {
  std::optional<int64_t> throttle;
  bool no_wait = false;
  bool cancel = false;
};

// Declares --throttle, --no-wait and --cancel. With these commands --timeout limits the wait, which
// otherwise has no limit.
MoveOptions& move_options(Command& command, const char* cancel_help);

}  // namespace barnabas::cli
