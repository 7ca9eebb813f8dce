// Blocking sockets, for the modes that need more connections than librdkafka can afford.
// A failure ends the process.

#pragma once

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>
#include <string>

#include "benchmarks/kload/options.h"

namespace barnabas::kload {

inline int connect_to(const std::string& host, int port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<uint16_t>(port));
  if (inet_pton(AF_INET, host.c_str(), &address.sin_addr) != 1) {
    die("this mode needs an IPv4 address, not " + host);
  }
  const int fd = socket(AF_INET, SOCK_STREAM, 0);
  if (fd < 0 || connect(fd, reinterpret_cast<sockaddr*>(&address), sizeof address) != 0) {
    die("connect: " + std::string(std::strerror(errno)));
  }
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
