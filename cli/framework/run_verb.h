// Creates the clients and runs a parsed command.

#pragma once

#include <cstdint>
#include <string>

#include "cli/framework/command_line.h"

namespace barnabas::cli {

// Returns the exit code. `now_ms` is the time at which the line was parsed.
int run_verb(const CommandLine& line, int64_t now_ms);

// For Output::nearest_topic.
std::string nearest_topic(AdminClient& client, const std::string& name);

// Milliseconds since 1970.
int64_t wall_ms();

}  // namespace barnabas::cli
