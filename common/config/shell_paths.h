// Paths that were written as for a shell.

#pragma once

#include "common/config/config_reader.h"

namespace barnabas {

// Warns about each path that starts with ~ or $. As in Kafka, the path is used as it is written: a
// node may already have its data there.
void warn_about_shell_paths(ConfigReader& reader);

}  // namespace barnabas
