// Remembers a loss of the quorum and the brokers' addresses, so that pages can turn to the brokers
// without waiting for the controllers. Every user may know both. Thread-safe.

#pragma once

#include <string>
#include <vector>

#include "client/admin_client.h"
#include "client/connection/connection_settings.h"
#include "client/kafka_admin/cluster_port.h"
#include "common/clock.h"
#include "common/mutex.h"

namespace barnabas::console {

// An older failure of a probe says nothing about the present.
inline constexpr std::chrono::seconds kOutageMemory{10};

class QuorumWatch {
 public:
  // Fails if no controller is active, and remembers the result.
  client::Result<void> probe(client::AdminClient& controllers, client::Milliseconds limit)
      EXCLUDES(mutex_);
  client::Result<void> recent_probe() EXCLUDES(mutex_);

  // Returns the last known addresses if `quorum` failed, or if the controllers refuse the user.
  client::Result<std::string> find_brokers(client::AdminClient& controllers,
                                           const client::Result<void>& quorum) EXCLUDES(mutex_);

  // Takes the brokers of a Metadata response. Ignores an empty list.
  void remember_brokers(std::vector<client::Node> nodes) EXCLUDES(mutex_);
  // Appends them to the bootstrap list, if there is one, so that its brokers may stop.
  client::ConnectionSettings with_known_brokers(client::ConnectionSettings settings)
      EXCLUDES(mutex_);

 private:
  Mutex mutex_;
  client::Result<void> last_probe_ GUARDED_BY(mutex_);
  Instant probed_ GUARDED_BY(mutex_);
  std::string brokers_ GUARDED_BY(mutex_);                   // from the controllers
  std::vector<client::Node> advertised_ GUARDED_BY(mutex_);  // from the brokers
};

// A client that reaches no controller, and fails at once with `outage`.
client::AdminClient disconnected_controllers(const client::Problem& outage);

}  // namespace barnabas::console
