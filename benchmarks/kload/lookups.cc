#include <poll.h>
#include <unistd.h>

#include <cinttypes>
#include <cstdio>
#include <random>
#include <string_view>

#include "benchmarks/kload/modes.h"
#include "benchmarks/kload/sockets.h"

namespace barnabas::kload {
namespace {

// Whether `received` is a whole HTTP response.
bool is_whole_response(const std::string& received) {
  const size_t head_end = received.find("\r\n\r\n");
  if (head_end == std::string::npos) return false;
  constexpr std::string_view kLength = "Content-Length: ";
  const size_t length_at = received.find(kLength);
  if (!received.starts_with("HTTP/1.1 200") || length_at > head_end) die("lookup: " + received);
  return received.size() >=
         head_end + 4 + std::strtoul(&received[length_at + kLength.size()], nullptr, 10);
}

}  // namespace

// Each connection has one request in flight, as with a serializer's HTTP client.
int lookups(const Options& options, const Servers& servers) {
  const auto ids = static_cast<uint64_t>(options.number("ids", 1));
  std::mt19937 random(1);
  const auto ask = [&](int fd) {
    const std::string request = "GET /schemas/ids/" + std::to_string(1 + random() % ids) +
                                " HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n";
    if (write(fd, request.data(), request.size()) != std::ssize(request)) die("write");
  };
  std::vector<pollfd> sockets(static_cast<size_t>(options.number("conns", 32)));
  std::vector<std::string> received(sockets.size());
  const auto port = static_cast<int>(options.number("port", 8081));
  for (pollfd& one : sockets) one = {connect_to("127.0.0.1", port), POLLIN, 0};

  const double cpu_before = servers.cpu_seconds();
  const int64_t start = now_ns(), end = start + options.number("seconds", 10) * 1'000'000'000;
  uint64_t done = 0;
  for (const pollfd& one : sockets) ask(one.fd);
  while (now_ns() < end) {
    if (poll(sockets.data(), sockets.size(), 30'000) <= 0) die("no response");
    for (size_t i = 0; i < sockets.size(); ++i) {
      if (sockets[i].revents == 0) continue;
      char buffer[16384];
      const ssize_t size = read(sockets[i].fd, buffer, sizeof buffer);
      if (size <= 0) die("the registry closed a connection");
      if (!is_whole_response(received[i].append(buffer, static_cast<size_t>(size)))) continue;
      received[i].clear();
      ++done;
      ask(sockets[i].fd);
    }
  }
  std::printf(R"({"mode":"lookups","lookups":%)" PRIu64 R"(,"seconds":%.3f,"server_cpu_s":%.2f})"
              "\n",
              done, static_cast<double>(now_ns() - start) / 1e9,
              servers.cpu_seconds() - cpu_before);
  for (const pollfd& one : sockets) close(one.fd);
  return 0;
}

}  // namespace barnabas::kload
