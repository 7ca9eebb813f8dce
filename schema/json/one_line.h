// Removes the white space from JSON without building a tree. Escapes and repeated keys stay.

#pragma once

#include <absl/status/statusor.h>

#include <string>
#include <string_view>

namespace barnabas::schema::json {

// Fails unless `text` is JSON within kMaxDepth.
absl::StatusOr<std::string> on_one_line(std::string_view text);

}  // namespace barnabas::schema::json
