// Notifies a service manager (systemd) over the datagram socket in NOTIFY_SOCKET. Without that
// variable, it does nothing.

#pragma once

#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "common/executor.h"

namespace barnabas {

// "READY=1", "STOPPING=1", "STATUS=..."; several with a newline between them. Never blocks.
void tell_service_manager(std::string_view state);

// The longest allowed interval between two "WATCHDOG=1" messages; nullopt: there is no watchdog.
std::optional<Duration> watchdog_interval();

// Sends "WATCHDOG=1" twice per interval, each time after a task has passed through all of `loops`.
// If a loop hangs, the manager kills the process, so that other nodes take over its work.
class Watchdog {
 public:
  // On the first of `loops`, or before it runs. Does nothing without a watchdog.
  explicit Watchdog(std::vector<Executor*> loops);
  // On the first loop, or after it has stopped.
  ~Watchdog();
  Watchdog(const Watchdog&) = delete;
  Watchdog& operator=(const Watchdog&) = delete;

 private:
  struct Round;
  std::shared_ptr<Round> round_;
};

}  // namespace barnabas
