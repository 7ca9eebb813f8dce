// --watch: repeats a command every second, until ^C or until stdout is closed.

#pragma once

#include <functional>

#include "cli/framework/client_names.h"
#include "cli/output/output.h"

namespace barnabas::cli {

inline constexpr Milliseconds kWatchEvery{1000};

// On a terminal each picture takes the place of the one before, with what it says went wrong;
// elsewhere they follow each other, and of JSON each is a line. Returns what the last look
// returned.
int watch(const Output& output, const Patience& patience,
          const std::function<int(const Output&)>& look);

}  // namespace barnabas::cli
