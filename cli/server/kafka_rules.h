// Adapts the lines that Apache Kafka starts with and the daemons would refuse. A line stays as it
// is, for the daemons to refuse, if a change could lose data or weaken authentication, encryption
// or ACLs.

#pragma once

#include "cli/server/settings.h"
#include "common/config/config_reader.h"

namespace barnabas::cli::server {

// Both read the lines of `reader`, warn there, and change the copy in `out`.

// Clamps numbers, and translates class names and spellings.
void adapt_values(ConfigReader& reader, Properties& out);
// Removes unknown keys, and security keys that cannot apply to this node.
void drop_unused_keys(ConfigReader& reader, Properties& out);

}  // namespace barnabas::cli::server
