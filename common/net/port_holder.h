// Finds the process that uses a TCP port, from /proc, for the error message of a daemon that cannot
// listen.

#pragma once

#include <cstdint>
#include <string>

namespace barnabas {

// "process 4711 (nginx)", or "" if /proc does not show it, as for another user or namespace.
std::string holder_of_port(uint16_t port);

}  // namespace barnabas
