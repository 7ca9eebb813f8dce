// Subscriptions by regular expression, in RE2's syntax. A pattern must match the whole topic name.

#pragma once

#include <absl/status/statusor.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "broker/coordinator/effects.h"
#include "broker/group/assignment/catalog.h"
#include "broker/group/state/consumer_commands.h"

namespace barnabas::group {

// RE2's measure of a compiled pattern, about one per literal character. Matching runs on an I/O
// loop, and takes at most this many steps per character of a name.
inline constexpr int kMaxRegexProgramSize = 5000;

struct ResolvedRegex {
  std::vector<std::string> topics;  // sorted
  int64_t resolved_ms = 0;          // wall time
  // Not stored.
  uint64_t catalog_version = 0;  // at the last attempt
  uint64_t matched_version = 0;  // of the catalog that `topics` are from
  std::string user;              // who may describe them
  Instant next_refresh{};        // no earlier, however often the catalog changes
};

// INVALID_ARGUMENT, with a sentence for the client, if the pattern is invalid or too complex, or if
// the matching names take more than `max_bytes`. With an `earlier` result for the same user,
// only its topics and newer ones are matched.
absl::StatusOr<ResolvedRegex> resolve_regex(const std::string& pattern, const Catalog& catalog,
                                            const ConsumerHeartbeatCommand& sender,
                                            size_t max_bytes, coordinator::Now now,
                                            const ResolvedRegex* earlier = nullptr);

}  // namespace barnabas::group
