// Checks a schema's JSON and turns it into a graph.

#pragma once

#include <absl/status/status.h>

#include <vector>

#include "schema/json/node.h"
#include "schema/json_value.h"

namespace barnabas::schema::json {

// With kStored, an invalid keyword becomes a kUnsupported rule. `graph` is empty.
absl::Status compile(const JsonValue& root, const std::vector<Reference>& references,
                     Strictness strictness, Graph& graph);

}  // namespace barnabas::schema::json
