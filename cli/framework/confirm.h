// Asks before a command does something that cannot be undone.

#pragma once

#include <string>

#include "cli/output/output.h"

namespace barnabas::cli {

// `action` completes "could not ...". Returns a problem unless the user types yes. Without a
// terminal on stdin it does not ask, and the problem names --yes.
Result<void> confirm(const Output& output, const std::string& action);

// The same, after it has told of the `loss`, which completes "this ...". An empty one asks nothing.
Result<void> confirm_loss(const Output& output, const std::string& loss);

}  // namespace barnabas::cli
