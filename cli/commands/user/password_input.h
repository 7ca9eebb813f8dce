// Reads a password without putting it on the command line.

#pragma once

#include <string>

#include "cli/framework/command.h"

namespace barnabas::cli {

// The first line of `file`. If `file` is empty or "-", it comes from stdin; a terminal gets a
// prompt without echo, twice if `confirm` is set.
Result<std::string> read_password(const std::string& file, bool confirm);

}  // namespace barnabas::cli
