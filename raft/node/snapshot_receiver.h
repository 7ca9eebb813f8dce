// Fetches a peer's snapshot chunk by chunk. Normally the core asks for the leader's. A node that
// has lost its applied state has no core: it asks every peer, takes the first offer, and restarts.

#pragma once

#include <optional>
#include <utility>

#include "common/timer.h"
#include "raft/node/core_driver.h"
#include "raft/node/disk_trouble.h"
#include "raft/node/peer_connections.h"
#include "raft/node/peer_directory.h"
#include "raft/node/persistence.h"

namespace barnabas::raft {

class SnapshotReceiver {
 public:
  // `restart` is called when a node without a core has a complete snapshot on disk.
  SnapshotReceiver(ControllerId self, Executor& loop, CoreDriver& driver, DiskTrouble& trouble,
                   Persistence& persistence, const PeerDirectory& directory,
                   PeerConnections& connections, Task restart)
      : self_(self),
        clock_(loop.clock()),
        driver_(driver),
        trouble_(trouble),
        persistence_(persistence),
        directory_(directory),
        connections_(connections),
        restart_(std::move(restart)),
        retry_timer_(loop),
        state_timer_(loop) {}

  void fetch(const SnapshotFetch& what);
  void received(const VoterId& from, const SnapshotChunk& chunk);
  void end_fetch();
  // For Effects::install.
  void install(const SnapshotOffer& snapshot);

  // Asks all peers for a snapshot, and repeats that while Persistence::wanted() is set.
  void ask_for_state();
  void state_found(const VoterId& from, const StateFound& found);

 private:
  void ask_for_chunk();

  const ControllerId self_;
  const Clock& clock_;
  CoreDriver& driver_;
  DiskTrouble& trouble_;
  Persistence& persistence_;
  const PeerDirectory& directory_;
  PeerConnections& connections_;
  Task restart_;
  struct Fetching {
    SnapshotFetch what;
    Instant heard;      // when the last chunk arrived
    Duration patience;  // timeout for the next chunk
    bool finishing = false;
    uint64_t arrived = 0;  // bytes received as of the last ask_for_state()
  };
  std::optional<Fetching> fetching_;
  Timer retry_timer_;  // pending only while fetching_ is set
  Timer state_timer_;
};

}  // namespace barnabas::raft
