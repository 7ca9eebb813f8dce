// Reads Avro's binary encoding. One walk serves checking and printing, so that the two agree.
// Only checking looks at a decimal's precision: a consumer should see what is stored.

#pragma once

#include <absl/status/statusor.h>

#include <string>
#include <string_view>

#include "schema/avro/node.h"

namespace barnabas::schema::avro {

// Allocates only for an error, and for a long decimal.
absl::Status check_payload(const Node& root, std::string_view payload);
absl::StatusOr<std::string> payload_to_json(const Node& root, std::string_view payload);
// The branch that `payload` selects if `root` is a union, and otherwise `root`.
absl::StatusOr<const Node*> payload_type(const Node& root, std::string_view payload);

}  // namespace barnabas::schema::avro
