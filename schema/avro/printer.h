// The stored text of a schema, as Java's Schema.toString() prints it.

#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/status/statusor.h>

#include <string>
#include <string_view>

#include "schema/avro/node.h"

namespace barnabas::schema::avro {

// The JSON object of each type that the schema itself defines, except unions and plain primitives.
using Definitions = absl::flat_hash_map<const Node*, const JsonValue*>;

// Defines each named type at its first use. A type without a definition stays a name.
absl::StatusOr<std::string> print_types(const Node& root, const Definitions& definitions);
// Sorts the custom properties of a stored text, and the keys inside them.
std::string sort_properties(std::string_view stored_text);

// Whether the definition of a type has keys that Avro does not reserve.
bool has_properties(const JsonValue& definition, Type type);
// nullptr unless the key has a string. Java ignores a "doc" or "namespace" of another kind.
const std::string* find_string(const JsonValue& object, std::string_view key);

}  // namespace barnabas::schema::avro
