// Prints a syntax tree without comments, in the layout of Confluent's registry.
//
// A record names its message by position, and a map field or a group also declares a message. Where
// that layout would change a position, those fields are printed among the nested messages instead.

#pragma once

#include <absl/status/statusor.h>

#include <string>

#include "schema/protobuf/source.h"

namespace barnabas::schema::protobuf {

// `sorted` sorts imports, options, and the keys in their values.
absl::StatusOr<std::string> print(const Source& source, bool sorted = false);

}  // namespace barnabas::schema::protobuf
