// Flags that the `config` subcommands share.

#pragma once

#include "cli/commands/config/config_verbs.h"

namespace barnabas::cli {

// Declares --topic, --node and --cluster, and requires between `min` and `max` of them.
void target_options(Command& command, ConfigOptions& options, size_t min, size_t max);

}  // namespace barnabas::cli
