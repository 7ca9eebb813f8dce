// Detects a data directory that is not the one the cluster knows: a restored backup, a copy in use
// by a second process (both in acquaintances.h), or a directory of another cluster. No I/O.

#pragma once

#include <absl/status/status.h>

#include <map>
#include <string>
#include <vector>

#include "raft/formation/acquaintances.h"
#include "raft/node/core_driver.h"
#include "raft/node/node.h"
#include "raft/node/persistence.h"
#include "raft/transport/wire.h"

namespace barnabas::raft {

class IdentityChecks {
 public:
  IdentityChecks(const Options& options, const Clock& clock, Random& random,
                 const CoreDriver& driver, const Persistence& persistence);

  // Identifies this process in every frame.
  uint64_t session() const { return session_; }
  const PeerRecords& acquaintances() const { return acquaintances_; }
  // Records the state of the disk. Call after each recovery, before the core starts.
  void recovered();

  // An error from either check means that this node must stop.
  absl::Status check_own_disk(const VoterId& from, const Recollection& remembered) const {
    return contradiction(found_, from, remembered);
  }
  absl::Status check_foreign_cluster(ControllerId who, const std::string& cluster);

  // False: the sender is not the newest process of its directory.
  bool heard(const FrameHead& head) {
    return acquaintances_.heard(head.from, {head.boot, head.session});
  }
  // Records a received message, and the leader's records of the voters that came with it.
  void remember(const Message& message, const std::vector<Acquaintance>& memories);
  // The records of the voters to attach to an outgoing message.
  std::vector<Acquaintance> records_to_attach(const Message& message);

 private:
  const Options& options_;
  const Clock& clock_;
  const CoreDriver& driver_;
  const Persistence& persistence_;
  const uint64_t session_;
  FoundAtStart found_;
  PeerRecords acquaintances_;
  std::map<ControllerId, Instant> memories_told_;  // leader: when records last went to a follower
  struct Stranger {
    std::string cluster;
    Instant since;  // this node has known no leader of its own cluster since then
  };
  std::map<ControllerId, Stranger> strangers_;
};

}  // namespace barnabas::raft
