// Random schemas and records. A schema's text is one line without tabs.

#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "common/random.h"
#include "schema/avro/node.h"

namespace barnabas::schema::avro {

// A valid schema, with its keys in any order. Every type that it defines has `tag` in its name.
// It may use the type `imported`, which is a full name.
std::string random_schema(Random& random, std::string_view tag = "",
                          std::string_view imported = "");
// The schema after a few changes that a developer might make. It may be invalid.
std::string evolve_schema(Random& random, std::string_view text);
// The schema with one JSON value replaced or one key added or removed. It may still be valid.
std::string damage_schema(Random& random, std::string_view text);

// Arrays and maps come in several blocks, some with sizes. Returns nullopt if the walk runs into an
// empty union or enum, or into a record that must contain itself.
std::optional<std::string> random_payload(Random& random, const Node& root);

}  // namespace barnabas::schema::avro
