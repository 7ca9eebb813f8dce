#include "common/net/received_bytes.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <array>
#include <cstddef>

namespace barnabas {

// glibc's tcp_info may end before tcpi_bytes_received, and <linux/tcp.h> conflicts with its header.
uint64_t received_bytes(int socket) {
  constexpr size_t kOffsetInTcpInfo = 128;
  std::array<uint64_t, kOffsetInTcpInfo / sizeof(uint64_t) + 1> info{};
  socklen_t size = sizeof info;
  return ::getsockopt(socket, IPPROTO_TCP, TCP_INFO, info.data(), &size) == 0 ? info.back() : 0;
}

}  // namespace barnabas
