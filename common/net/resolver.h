// Resolves host names without blocking a loop. getaddrinfo runs on a few threads, which start on
// demand. A name whose DNS servers do not respond occupies only one thread, however often it is
// requested. While DNS is slow, a name that resolved before yields its last addresses, so that a
// reconnect does not outlast the session timeout.

#pragma once

#include <absl/functional/any_invocable.h>
#include <absl/status/statusor.h>

#include <array>
#include <deque>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "common/executor.h"
#include "common/mutex.h"
#include "common/net/event_loop.h"
#include "common/net/socket_address.h"

namespace barnabas {

class Resolver {
 public:
  using Addresses = absl::StatusOr<std::vector<SocketAddress>>;
  using Done = absl::AnyInvocable<void(Addresses)>;
  using LookUp = absl::AnyInvocable<Addresses(const Endpoint&) const>;

  explicit Resolver(LookUp look_up = look_up_addresses) : look_up_(std::move(look_up)) {}
  // Waits for running look-ups, and drops their results.
  ~Resolver();

  // Calls `done` on `executor`, never from inside. Thread-safe. Returns an id for cancel().
  uint64_t resolve(const Endpoint& endpoint, Executor& executor, Done done);
  // The look-up no longer posts to the request's executor. What is already scheduled there runs.
  void cancel(uint64_t request);

 private:
  struct Thread {
    std::unique_ptr<LoopThread> loop;
    bool busy = false;
  };

  struct Waiter {
    uint64_t request;
    Executor* executor;
    Done done;
  };

  void work(size_t thread);  // until no name is left

  const LookUp look_up_;
  Mutex mutex_;
  // The requests that wait for a running lookup.
  std::map<Endpoint, std::vector<Waiter>> waiting_ GUARDED_BY(mutex_);
  std::map<Endpoint, std::vector<SocketAddress>> last_known_ GUARDED_BY(mutex_);
  uint64_t last_request_ GUARDED_BY(mutex_) = 0;
  std::deque<Endpoint> next_ GUARDED_BY(mutex_);
  std::array<Thread, 4> threads_ GUARDED_BY(mutex_);
};

}  // namespace barnabas
