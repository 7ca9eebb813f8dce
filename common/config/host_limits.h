// max.connections.per.ip.overrides, which brokers read from their file and from the metadata.

#pragma once

#include <absl/status/statusor.h>

#include <cstddef>
#include <map>
#include <string>
#include <string_view>

namespace barnabas {

inline constexpr char kHostLimitsKey[] = "max.connections.per.ip.overrides";

// "HOST:COUNT,...". Returns the counts by host name or address.
absl::StatusOr<std::map<std::string, size_t>> parse_host_limits(std::string_view text);

}  // namespace barnabas
