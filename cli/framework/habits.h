// Flags that users bring from Kafka's tools, kcat and kubectl, and what to type here instead.

#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace barnabas::cli {

// `path` is "barnabas topic list". Returns a command line to suggest.
std::optional<std::string> instead_of(const std::string& path, std::string_view flag);

}  // namespace barnabas::cli
