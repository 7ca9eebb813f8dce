// The flags that the commands which move partitions have in common.

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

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

// Bytes per second from "500000", "50MB", "1.5GiB/s" or "off" (0).
std::optional<int64_t> parse_rate(std::string_view text);

// Broker IDs from words such as "4" or "4,5,6".
std::optional<Problem> parse_broker_ids(const std::vector<std::string>& words,
                                        std::vector<int32_t>& out);

}  // namespace barnabas::cli
