// The command line of a daemon.

#pragma once

#include <string>

namespace barnabas {

// Parses the gflags of `barnabas-ROLE`. Prints and exits for --help, --version and a wrong flag.
void parse_daemon_flags(const std::string& role, int argc, char** argv);

}  // namespace barnabas
