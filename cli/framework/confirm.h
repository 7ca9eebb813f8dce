// Asks before a command does something that cannot be undone.

#pragma once

#include <optional>
#include <string>

#include "cli/output/output.h"

namespace barnabas::cli {

// `action` completes "could not ...". Returns a problem unless the user types yes. Without a
// terminal on stdin it does not ask, and the problem names --yes.
std::optional<Problem> confirm(const Output& output, const std::string& action);

}  // namespace barnabas::cli
