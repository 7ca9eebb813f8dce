// Blocking sockets, for the modes that need more connections than librdkafka can afford.
// A failure ends the process.

#pragma once

#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>
#include <string>

#include "benchmarks/kload/options.h"

namespace barnabas::kload {

inline sockaddr_in address_of(const std::string& host, int port) {
  addrinfo wanted{};
  wanted.ai_family = AF_INET;
  addrinfo* found = nullptr;
  if (getaddrinfo(host.c_str(), nullptr, &wanted, &found) != 0) {
    die("this mode needs an IPv4 address, and " + host + " has none");
  }
  sockaddr_in address{};
  std::memcpy(&address, found->ai_addr, sizeof address);
  freeaddrinfo(found);
  address.sin_port = htons(static_cast<uint16_t>(port));
  return address;
}

// Accepted sockets inherit the option.
inline int socket_without_delay() {
  const int fd = socket(AF_INET, SOCK_STREAM, 0);
  const int on = 1;
  if (fd < 0 || setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) != 0) {
    die("socket: " + std::string(std::strerror(errno)));
  }
  return fd;
}

inline bool try_connect(int fd, const sockaddr_in& address) {
  return connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
}

inline int connect_to(const std::string& host, int port) {
  const int fd = socket_without_delay();
  if (!try_connect(fd, address_of(host, port)))
    die("connect: " + std::string(std::strerror(errno)));
  return fd;
}

inline std::string read_frame(int fd) {
  uint32_t length = 0;
  if (recv(fd, &length, sizeof length, MSG_WAITALL) != sizeof length) die("no response");
  std::string frame(ntohl(length), '\0');
  if (recv(fd, frame.data(), frame.size(), MSG_WAITALL) != static_cast<ssize_t>(frame.size())) {
    die("incomplete response");
  }
  return frame;
}

}  // namespace barnabas::kload
