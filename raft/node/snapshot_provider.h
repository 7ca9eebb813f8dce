// Manages this node's own snapshots: takes them, compacts the log behind them, and serves them to
// peers.

#pragma once

#include "raft/node/core_driver.h"
#include "raft/node/disk_trouble.h"
#include "raft/node/node.h"
#include "raft/node/peer_connections.h"
#include "raft/node/persistence.h"

namespace barnabas::raft {

class SnapshotProvider {
 public:
  SnapshotProvider(const Options& options, const Clock& clock, StateMachine& machine,
                   CoreDriver& driver, DiskTrouble& trouble, Persistence& persistence,
                   PeerConnections& connections)
      : options_(options),
        clock_(clock),
        machine_(machine),
        driver_(driver),
        trouble_(trouble),
        persistence_(persistence),
        connections_(connections) {}

  void core_started() { snapshot_at_bytes_ = 0; }
  // The completion of a running save will be ignored.
  void core_stopped() { saving_snapshot_ = false; }

  // Takes a snapshot if the log has grown enough, or if one is `wanted`.
  void consider_snapshot(bool wanted = false);
  void send_chunk(const VoterId& to, const SnapshotChunkRequest& request);
  // Offers a snapshot to a peer that has lost its applied state.
  void offer_state(const VoterId& to, const StateWanted& wanted);

 private:
  void snapshot_saved(const SnapshotOffer& snapshot);
  void compact(LogIndex behind);
  void verify_snapshot(const EntryId& snapshot);

  const Options& options_;
  const Clock& clock_;
  StateMachine& machine_;
  CoreDriver& driver_;
  DiskTrouble& trouble_;
  Persistence& persistence_;
  PeerConnections& connections_;
  bool saving_snapshot_ = false;
  Instant no_snapshot_before_;      // backoff after a full disk
  uint64_t snapshot_at_bytes_ = 0;  // the log's size when the last one was made
};

}  // namespace barnabas::raft
