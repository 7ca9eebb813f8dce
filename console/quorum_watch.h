// Remembers a loss of the quorum and the brokers' addresses, so that pages can turn to the brokers
// without waiting for the controllers. Every user may know both. Thread-safe.

#pragma once

#include <optional>
#include <string>

#include "client/admin_client.h"
#include "common/clock.h"
#include "common/mutex.h"

namespace barnabas::console {

// An older failure of a probe says nothing about the present.
inline constexpr std::chrono::seconds kOutageMemory{10};

class QuorumWatch {
 public:
  // Returns and remembers why no controller is active, if so.
  std::optional<client::Problem> probe(client::AdminClient& controllers, client::Milliseconds limit)
      EXCLUDES(mutex_);
  std::optional<client::Problem> recent_outage() EXCLUDES(mutex_);

  // Returns the last known addresses during an `outage`, or if the controllers refuse the user.
  client::Result<std::string> find_brokers(client::AdminClient& controllers,
                                           const std::optional<client::Problem>& outage)
      EXCLUDES(mutex_);

 private:
  Mutex mutex_;
  std::optional<client::Problem> outage_ GUARDED_BY(mutex_);
  Instant probed_ GUARDED_BY(mutex_);
  std::string brokers_ GUARDED_BY(mutex_);
};

// A client that reaches no controller, and fails at once with `outage`.
client::AdminClient disconnected_controllers(const client::Problem& outage);

}  // namespace barnabas::console
