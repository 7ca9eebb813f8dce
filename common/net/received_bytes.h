#pragma once

#include <cstdint>

namespace barnabas {

// How many bytes a TCP socket has received since it was connected. 0 if the kernel does not say.
uint64_t received_bytes(int socket);

}  // namespace barnabas
