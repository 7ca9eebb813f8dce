// Owns the links to the other controllers. It dials the peers that the directory lists and builds
// the header of every outgoing frame.

#pragma once

#include <memory>
#include <string>
#include <vector>

#include "common/timer.h"
#include "raft/node/node.h"
#include "raft/node/peer_directory.h"
#include "raft/node/persistence.h"
#include "raft/transport/peer_links.h"
#include "raft/transport/wire.h"

namespace barnabas::raft {

class PeerConnections {
 public:
  PeerConnections(const Options& options, Transport& transport, Executor& loop, uint64_t session,
                  const Persistence& persistence, const PeerDirectory& directory)
      : options_(options),
        transport_(transport),
        loop_(loop),
        session_(session),
        persistence_(persistence),
        directory_(directory),
        reach_timer_(loop) {}
  ~PeerConnections();

  void open(PeerLinks::Listener& listener);
  void close();
  bool is_open() const { return links_ != nullptr; }
  void accept(Channel channel, LinkPtr link);

  // Dials and drops links to match the directory. Inside a link's event, use reach_soon().
  void reach_members();
  void reach_soon();
  std::vector<ControllerId> reached() const;

  // Each call uses up one request id.
  FrameHead head_to(const VoterId& to, Term term);
  // False: there is no open link, and the frame is dropped.
  bool send(ControllerId peer, Channel channel, std::string frame);
  void send_transfer(const VoterId& to, Term term, Channel channel, const TransferBody& body);

 private:
  const Options& options_;
  Transport& transport_;
  Executor& loop_;
  const uint64_t session_;
  const Persistence& persistence_;
  const PeerDirectory& directory_;
  std::unique_ptr<PeerLinks> links_;
  uint64_t last_request_ = 0;
  Timer reach_timer_;
};

}  // namespace barnabas::raft
