// The address book: which controllers are known, where they listen, and which ones to dial. It
// combines the Raft configuration, the configuration file and the peers' introductions. No I/O.

#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "raft/formation/formation_message.h"
#include "raft/node/core_driver.h"
#include "raft/node/node.h"

namespace barnabas::raft {

class PeerDirectory {
 public:
  PeerDirectory(const Options& options, const Clock& clock, const CoreDriver& driver)
      : options_(options), clock_(clock), driver_(driver) {}

  // Both return true if peers_to_reach() may have changed. `here`: the node is of this cluster.
  bool introduced(const VoterId& node, const Introduction& introduction, bool here);
  bool seek(ControllerId unreachable);
  // For Effects::configured.
  void configuration_changed(const std::string& cluster_id);
  // Falls back on the voters in the vote file, for a node that cannot start its core.
  void assume_voters(const RememberedVoters& remembered);

  VoterId voter(ControllerId id) const;
  std::optional<Endpoint> endpoint_of(ControllerId id) const;
  std::map<ControllerId, Endpoint> peers_to_reach() const;
  // The core's newest configuration or, without a core, the newest one that a peer has sent.
  const ConfigurationAt& configuration() const {
    return driver_.running() ? driver_.core().configurations().latest() : heard_configuration_;
  }
  // The non-voter of this cluster that has recently introduced itself under `id`.
  std::optional<Voter> observer(ControllerId id) const;
  // For Status::members. Needs a running core.
  std::vector<ProgressView> members() const;

 private:
  bool conflicts_with_voter(const VoterId& node, const Introduction& introduction, bool here) const;
  bool is_observed(const VoterId& node) const;
  ProgressView view_of(const VoterId& node, const Endpoint& endpoint, MemberKind kind) const;

  const Options& options_;
  const Clock& clock_;
  const CoreDriver& driver_;

  // Introductions received since this process started, from voters and non-voters.
  struct Introduced {
    VoterId who;
    Endpoint endpoint;
    bool of_this_cluster = false;
    Instant heard;
    int32_t min_level = 0;
    int32_t max_level = 0;
  };
  std::map<ControllerId, Introduced> introduced_;
  // Peers to dial even if they are not in the configuration. Cleared when it changes.
  std::set<ControllerId> unreachable_;
  std::map<ControllerId, Endpoint> recalled_;  // likewise, but named by conditional votes (S6)
  ConfigurationAt heard_configuration_;        // the newest configuration that a peer has sent
  LogIndex told_voters_of_;                    // the last configuration reported with LOG(INFO)
};

}  // namespace barnabas::raft
