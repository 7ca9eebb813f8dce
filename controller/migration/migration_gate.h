// Decides when older metadata may migrate (metadata/baseline.h). The migration cannot be undone, so
// it waits until it would stop no running node:
//
//   - Every voter runs this release.
//   - Every registered broker has called with a release that supports the baseline, or has been
//     silent for a session timeout.
//   - No node has failed to log in for that long, if its old release needed no login.
//
// A pure state machine: the caller supplies the time.

#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "common/clock.h"
#include "common/ids.h"
#include "metadata/image.h"
#include "raft/node/node.h"

namespace barnabas::controller {

class MigrationGate {
 public:
  // A voter that is silent for longer may have been restarted with another release.
  static constexpr Duration kVoterTrustedFor = std::chrono::seconds(2);

  MigrationGate(const metadata::Image& image, ControllerId self, Duration session_timeout,
                Instant now);

  // `max_level` is the newest `metadata.version` that the broker's process supports.
  void broker_called(BrokerId broker, int32_t max_level, Instant now);
  void login_failed(std::string detail, Instant now);

  struct Verdict {
    std::vector<std::string> obstacles;  // none: migrate now
    // A running voter of an older release, which can lead the cluster at its level meanwhile.
    std::optional<ControllerId> older_voter;
  };
  Verdict check(std::span<const raft::ProgressView> members, Instant now) const;

 private:
  struct Awaited {
    Instant until;
    bool is_old = false;  // it has called with an older release
  };

  const ControllerId self_;
  const Duration session_timeout_;
  const bool had_logins_;
  std::map<BrokerId, Awaited> brokers_;  // the registered ones
  std::string failed_login_;
  Instant failed_login_until_;
};

}  // namespace barnabas::controller
