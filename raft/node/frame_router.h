// Handles link events. It decodes each frame, checks its sender and receiver, and passes it to
// formation, snapshot transfer or the core.

#pragma once

#include "raft/node/core_driver.h"
#include "raft/node/disk_trouble.h"
#include "raft/node/formation_driver.h"
#include "raft/node/identity_checks.h"
#include "raft/node/message_sender.h"
#include "raft/node/peer_connections.h"
#include "raft/node/peer_directory.h"
#include "raft/node/persistence.h"
#include "raft/node/snapshot_provider.h"
#include "raft/node/snapshot_receiver.h"

namespace barnabas::raft {

class FrameRouter final : public PeerLinks::Listener {
 public:
  FrameRouter(const Options& options, CoreDriver& driver, DiskTrouble& trouble,
              const Persistence& persistence, const PeerDirectory& directory,
              IdentityChecks& identity, PeerConnections& connections, MessageSender& sender,
              FormationDriver& formation, SnapshotProvider& provider, SnapshotReceiver& receiver)
      : options_(options),
        driver_(driver),
        trouble_(trouble),
        persistence_(persistence),
        directory_(directory),
        identity_(identity),
        connections_(connections),
        sender_(sender),
        formation_(formation),
        provider_(provider),
        receiver_(receiver) {}

  void link_opened(ControllerId peer) override;
  void link_closed(ControllerId peer, bool accepted) override;
  Heard frame(Channel channel, const Buffer& bytes, std::optional<int32_t> certified) override;

  void on_note(Node::NoteHandler handler) { note_handler_ = std::move(handler); }

  int64_t received_messages() const { return received_messages_; }
  int64_t received_bytes() const { return received_bytes_; }

 private:
  bool is_for_us(const FrameHead& head) const;
  Heard route_formation(const VoterId& from, const FormationBody& body);
  void route_transfer(const VoterId& from, const TransferBody& body);

  const Options& options_;
  CoreDriver& driver_;
  DiskTrouble& trouble_;
  const Persistence& persistence_;
  const PeerDirectory& directory_;
  IdentityChecks& identity_;
  PeerConnections& connections_;
  MessageSender& sender_;
  FormationDriver& formation_;
  SnapshotProvider& provider_;
  SnapshotReceiver& receiver_;
  Node::NoteHandler note_handler_;
  int64_t received_messages_ = 0;
  int64_t received_bytes_ = 0;
};

}  // namespace barnabas::raft
