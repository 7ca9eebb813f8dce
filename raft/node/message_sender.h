// Sends the core's messages. It holds back those that need a durable hard state, and joins the
// appends of one loop turn into one message per follower, followed by one log sync.

#pragma once

#include <deque>
#include <utility>

#include "common/task_scope.h"
#include "raft/node/identity_checks.h"
#include "raft/node/peer_connections.h"
#include "raft/node/peer_directory.h"
#include "raft/node/persistence.h"
#include "raft/transport/gathered_appends.h"

namespace barnabas::raft {

class MessageSender {
 public:
  MessageSender(Executor& loop, Persistence& persistence, PeerDirectory& directory,
                IdentityChecks& identity, PeerConnections& connections)
      : tasks_(loop),
        persistence_(persistence),
        directory_(directory),
        identity_(identity),
        connections_(connections) {}

  // Takes the messages of one step, after Persistence::write().
  void send_all(Effects& effects);
  // Sends the messages that waited for this version of the hard state.
  void hard_state_durable(uint64_t hard_version);
  void drop_unsent();
  // Sends `peer` what this node remembers of it (acquaintances.h).
  void send_peer_records(ControllerId peer);

  int64_t sent_messages() const { return sent_messages_; }
  int64_t sent_bytes() const { return sent_bytes_; }

 private:
  void send(Message message);
  void end_turn_soon();
  void end_turn();
  void transmit(const Message& message);

  TaskScope tasks_;
  Persistence& persistence_;
  PeerDirectory& directory_;
  IdentityChecks& identity_;
  PeerConnections& connections_;
  std::deque<std::pair<uint64_t, Message>> held_;  // until that version is durable
  GatheredAppends gathered_;
  bool ending_turn_ = false;  // end_turn() is scheduled
  int64_t sent_messages_ = 0;
  int64_t sent_bytes_ = 0;
};

}  // namespace barnabas::raft
