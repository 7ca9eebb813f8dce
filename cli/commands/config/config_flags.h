// Flags that the `config` subcommands share.

#pragma once

#include "cli/commands/config/config_verbs.h"

namespace barnabas::cli {

// Declares --topic, --node and --cluster, and requires between `min` and `max` of them.
void target_options(Command& command, ConfigOptions& options, size_t min, size_t max);
// Declares --logger.
void logger_option(Command& command, ConfigOptions& options);
// For requests that only one broker can handle.
client::WireCluster connect_to_nodes(const Context& context);

}  // namespace barnabas::cli
