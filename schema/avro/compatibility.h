// Decides whether one schema can read all data of another, by Avro's resolution rules.

#pragma once

#include <absl/status/statusor.h>

#include <vector>

#include "schema/avro/node.h"
#include "schema/schema.h"

namespace barnabas::schema::avro {

// A path looks like Order.lines[].price, with {} for the values of a map. The kinds are those of
// Java's SchemaIncompatibilityType, and AMBIGUOUS_FIELD_ALIAS, for which Java throws an exception.
absl::StatusOr<std::vector<Break>> find_breaks(const Node& reader, const Node& writer);

}  // namespace barnabas::schema::avro
