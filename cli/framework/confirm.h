// Asks before a command does something that cannot be undone.

#pragma once

#include <absl/functional/function_ref.h>

#include <optional>
#include <string>

#include "cli/output/output.h"

namespace barnabas::cli {

// `action` completes "could not ...". Returns a problem unless the user types yes. Without a
// terminal on stdin it does not ask, and the problem names --yes.
Result<void> confirm(const Output& output, const std::string& action);

// For commands that scripts run without --yes. Typed on a terminal, it tells of the `loss` and
// asks. Otherwise it only warns. An empty `loss` does neither. Returns the exit code.
int run_destructive(const Output& output, const std::string& loss, absl::FunctionRef<int()> run);

}  // namespace barnabas::cli
