// The links between this controller and its peers: one per direction and channel for each pair. A
// node sends over the links that it dialled and receives over the links that it accepted.
//
// Heartbeats and votes use kRaft and never wait behind bulk data (P33). A lost link is redialled at
// once, then after 20 ms, doubling up to 200 ms, so a new cluster connects as soon as its last
// process listens. The transport closes a dead link within seconds (common/grpc/grpc_link.h), even
// a normally idle one between two followers, which need it when the leader dies.

#pragma once

#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/executor.h"
#include "common/ids.h"
#include "common/transport.h"

namespace barnabas::raft {

class PeerLinks {
 public:
  class Listener {
   public:
    virtual void link_opened(ControllerId peer) = 0;  // kRaft, dialled: sending works
    // A kRaft link to or from `peer` has closed, and no newer link has replaced it.
    virtual void link_closed(ControllerId peer, bool accepted) = 0;
    struct Heard {
      ControllerId from = kNoController;  // identifies the link's peer; none: ignore the frame
      std::string answer;  // sent back on this link, for peers that are not dialled; empty: none
    };
    // `certified`: the id in the peer's certificate, if the link uses TLS.
    virtual Heard frame(Channel channel, const Buffer& bytes, std::optional<int32_t> certified) = 0;

   protected:
    ~Listener() = default;
  };

  PeerLinks(Transport& transport, Executor& loop, Listener& listener);
  ~PeerLinks();

  // Dials new peers and drops those that are not in `peers`. Do not call from a link's callback.
  void reach(std::map<ControllerId, Endpoint> peers);
  std::vector<ControllerId> reached() const;  // the dialled peers, connected or not
  void accept(Channel channel, LinkPtr link);
  // False: there is no open link; the frame is dropped. A bulk frame takes kRaft while its own link
  // is still being dialled.
  bool send(ControllerId peer, Channel channel, std::string frame);
  // Stops all further calls to the listener.
  void detach() { listener_ = nullptr; }
  // Closes all links permanently, so that peers notice that the node has stopped. Do not call from
  // a link's callback.
  void stop();

 private:
  class Dialled;
  class Accepted;
  struct Peer {
    std::unique_ptr<Dialled> raft;
    std::unique_ptr<Dialled> bulk;  // dialled when first needed
  };

  Transport& transport_;
  Executor& loop_;
  std::map<ControllerId, Endpoint> endpoints_;
  Listener* listener_;
  std::map<ControllerId, Peer> peers_;
  std::list<std::unique_ptr<Accepted>> accepted_;
};

}  // namespace barnabas::raft
