// Runs cluster formation (formation.h) against the vote file and the links. After formation it
// keeps introducing this node to its peers while the node is not a voter or knows no leader.

#pragma once

#include <memory>
#include <string>
#include <utility>

#include "common/timer.h"
#include "raft/formation/formation.h"
#include "raft/node/core_driver.h"
#include "raft/node/peer_connections.h"
#include "raft/node/peer_directory.h"
#include "raft/node/persistence.h"

namespace barnabas::raft {

class FormationDriver {
 public:
  // `start_core` is called when the founding configuration is final and durable.
  FormationDriver(const Options& options, Executor& loop, const CoreDriver& driver,
                  Persistence& persistence, PeerDirectory& directory, PeerConnections& connections,
                  Task start_core)
      : options_(options),
        driver_(driver),
        persistence_(persistence),
        directory_(directory),
        connections_(connections),
        start_core_(std::move(start_core)),
        introduce_timer_(loop) {}

  // Continues from the state in the vote file. Call after each recovery, before any other method.
  void reset(Random& random);
  // Begins formation on a node that has no cluster yet.
  void start();

  void link_opened(ControllerId peer);
  void link_closed(ControllerId peer, bool accepted);
  // Returns a frame to send back over the same link, or an empty string.
  std::string received(const VoterId& from, const FormationBody& body);
  void on_durable();

  // Introduces this node now and then periodically, until it is a voter that knows a leader.
  void introduce_again();
  // The same after `delay`. Does nothing if an introduction is already scheduled.
  void introduce_after(Duration delay);
  const std::string& trouble() const { return formation_->trouble(); }

 private:
  void run(FormationEffects effects);
  std::string introduction_to(ControllerId peer, Introduction introduction);

  const Options& options_;
  const CoreDriver& driver_;
  Persistence& persistence_;
  PeerDirectory& directory_;
  PeerConnections& connections_;
  Task start_core_;
  std::unique_ptr<Formation> formation_;
  Timer introduce_timer_;
};

}  // namespace barnabas::raft
