// The JSON of the CLI and of the console. Objects keep their fields in the order of insertion.

#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "client/connection/problem.h"

namespace barnabas::client {

using Json = nlohmann::ordered_json;

// One line. Use this in place of Json::dump(), which escapes strings differently.
std::string json_text(const Json& json);
// With quotes. Unsafe characters (common/escape.h) are escaped, and each byte that is not UTF-8
// becomes U+FFFD.
std::string json_string(std::string_view text);

// A value that json_text() prints as `text`, for numbers with a fixed format.
Json verbatim_json(std::string_view text);
// The same output in a fraction of the memory, but no longer a tree. For the rows of long lists.
Json packed(const Json& json);

// Null for -1, which stands for an unknown value.
Json number_or_null(int64_t number);
Json seconds_or_null(int64_t ms);
template <class T>
Json value_or_null(const std::optional<T>& value) {
  return value.has_value() ? Json(*value) : Json();
}

std::string to_json(const Problem& problem);  // one line, no line break

}  // namespace barnabas::client
