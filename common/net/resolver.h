// Resolves host names without blocking a loop. getaddrinfo runs on a few threads, which start on
// demand. A name whose DNS servers do not respond occupies only one thread, however often it is
// requested. While DNS is slow, a name that resolved before yields its last addresses, so that a
// reconnect does not outlast the session timeout.

#pragma once

#include <absl/functional/any_invocable.h>
#include <absl/status/statusor.h>

#include <memory>
#include <vector>

#include "common/executor.h"
#include "common/net/socket_address.h"

namespace barnabas {

class Resolver {
 public:
  using Addresses = absl::StatusOr<std::vector<SocketAddress>>;
  using Done = absl::AnyInvocable<void(Addresses)>;
  using LookUp = absl::AnyInvocable<Addresses(const Endpoint&) const>;

  explicit Resolver(LookUp look_up = look_up_addresses);
  // Does not wait for running look-ups, because DNS must not delay a shutdown. Their results are
  // dropped, and `look_up` lives until they end.
  ~Resolver();
  Resolver(const Resolver&) = delete;
  Resolver& operator=(const Resolver&) = delete;

  // Calls `done` on `executor`, never from inside. Thread-safe. Returns an id for cancel().
  uint64_t resolve(const Endpoint& endpoint, Executor& executor, Done done);
  // The look-up no longer posts to the request's executor. What is already scheduled there runs.
  void cancel(uint64_t request);

 private:
  struct State;  // shared with the threads

  const std::shared_ptr<State> state_;
};

}  // namespace barnabas
