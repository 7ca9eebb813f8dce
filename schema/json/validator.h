// Checks a value against a compiled schema.

#pragma once

#include <absl/status/status.h>

#include <optional>

#include "schema/json/node.h"
#include "schema/json_value.h"
#include "schema/limits.h"

namespace barnabas::schema::json {

// The error names the first place and keyword that fail, and never quotes a value. It is
// UNIMPLEMENTED if the verdict depends on a keyword that cannot be evaluated.
absl::Status validate_value(const Node& schema, const JsonValue& value, StepBudget& budget);

// The verdict alone. Empty if there is none.
std::optional<bool> accepts(const Node& schema, const JsonValue& value, StepBudget& budget);

}  // namespace barnabas::schema::json
