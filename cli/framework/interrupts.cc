#include "cli/framework/interrupts.h"

#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include <atomic>

namespace barnabas::cli {

namespace {

std::atomic<bool> interrupt_seen{false};

void on_interrupt(int /*signal*/) { interrupt_seen = true; }

}  // namespace

void watch_interrupts() {
  struct sigaction once = {};
  once.sa_handler = on_interrupt;
  once.sa_flags = static_cast<int>(SA_RESETHAND);  // a second one ends the process
  sigaction(SIGINT, &once, nullptr);
  sigaction(SIGTERM, &once, nullptr);
  signal(SIGPIPE, SIG_IGN);
}

bool interrupted() { return interrupt_seen; }

bool next_line(rd_kafka_t* handle, LineReader& input, std::string& line) {
  // A read that a signal interrupts is begun again by the library, so it must not begin too early.
  while (!interrupted() && !input.has_buffered_input()) {
    pollfd ready{STDIN_FILENO, POLLIN, 0};
    if (poll(&ready, 1, 100) > 0) break;
    rd_kafka_poll(handle, 0);
  }
  return !interrupted() && input.next(line);
}

}  // namespace barnabas::cli
