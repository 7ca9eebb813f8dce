// The mode delay: a TCP relay on loopback that holds all bytes for a fixed time. They wait in a
// pipe and are never copied, so that the relay takes little CPU from the brokers.

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdio>
#include <deque>
#include <thread>

#include "benchmarks/kload/modes.h"
#include "benchmarks/kload/sockets.h"

namespace barnabas::kload {
namespace {

// Named limit: one direction has this much under way. It is the most that needs no privilege.
constexpr int kPipeBytes = 1 << 20;

struct Held {
  int64_t due_ns;
  size_t bytes;
};

bool pass_on(int pipe, int to, size_t bytes) {
  while (bytes > 0) {
    const ssize_t moved = splice(pipe, nullptr, to, nullptr, bytes, 0);
    if (moved <= 0) return false;
    bytes -= static_cast<size_t>(moved);
  }
  return true;
}

// Until either side closes.
void relay_one_way(int from, int to, int64_t delay_ns) {
  std::array<int, 2> ends{};
  if (pipe(ends.data()) != 0 || fcntl(ends[1], F_SETPIPE_SZ, kPipeBytes) < 0) {
    die("pipe: " + std::string(std::strerror(errno)));
  }
  std::deque<Held> held;
  for (bool open = true, full = false; open || !held.empty();) {
    const int64_t wait_ns = held.empty() ? 0 : std::max<int64_t>(held.front().due_ns - now_ns(), 0);
    const timespec wait{wait_ns / 1'000'000'000, wait_ns % 1'000'000'000};
    pollfd source{open && !full ? from : -1, POLLIN, 0};
    if (ppoll(&source, 1, held.empty() ? nullptr : &wait, nullptr) > 0) {
      const ssize_t got = splice(from, nullptr, ends[1], nullptr, kPipeBytes, SPLICE_F_NONBLOCK);
      if (got > 0) held.push_back({now_ns() + delay_ns, static_cast<size_t>(got)});
      full = got < 0 && errno == EAGAIN && !held.empty();
      open = got > 0 || (got < 0 && errno == EAGAIN);
    }
    size_t due = 0;
    for (; !held.empty() && held.front().due_ns <= now_ns(); held.pop_front()) {
      due += held.front().bytes;
      full = false;
    }
    if (!pass_on(ends[0], to, due)) break;
  }
  shutdown(to, SHUT_RDWR);
  for (const int end : ends) close(end);
}

void relay(int client, sockaddr_in target, int64_t delay_ns) {
  const int server = socket_without_delay();
  if (try_connect(server, target)) {
    const std::jthread back(relay_one_way, server, client, delay_ns);
    relay_one_way(client, server, delay_ns);
  }
  close(server);
  close(client);
}

void listen_for(int port, int target_port, int64_t delay_ns) {
  const int listener = socket_without_delay();
  const sockaddr_in address = address_of("127.0.0.1", port);
  const int on = 1;
  if (setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
      bind(listener, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      listen(listener, SOMAXCONN) != 0) {
    die("listen on port " + std::to_string(port) + ": " + std::strerror(errno));
  }
  std::thread([=] {
    for (int client = 0; (client = accept(listener, nullptr, nullptr)) >= 0;) {
      std::thread(relay, client, address_of("127.0.0.1", target_port), delay_ns).detach();
    }
    die("accept: " + std::string(std::strerror(errno)));
  }).detach();
}

}  // namespace

int delay(const Options& options) {
  (void)std::signal(SIGPIPE, SIG_IGN);
  prctl(PR_SET_TIMERSLACK, 1);
  for (const std::string& pair : split(options.text("ports", ""), ',')) {
    const std::vector<std::string> ports = split(pair, ':');
    if (ports.size() != 2) die("--ports wants FROM:TO[,FROM:TO]");
    const auto port = [&](size_t i) {
      return static_cast<int>(std::strtol(ports[i].c_str(), nullptr, 10));
    };
    listen_for(port(0), port(1), options.number("one-way-us", 500) * 1000);
  }
  std::puts(R"({"mode":"delay"})");
  (void)std::fflush(stdout);
  while (std::getchar() != EOF) {
  }
  return 0;
}

}  // namespace barnabas::kload
