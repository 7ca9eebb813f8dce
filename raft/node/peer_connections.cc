#include "raft/node/peer_connections.h"

#include <glog/logging.h>

#include <utility>

namespace barnabas::raft {

PeerConnections::~PeerConnections() {
  if (links_ != nullptr) links_->detach();
}

void PeerConnections::open(PeerLinks::Listener& listener) {
  links_ = std::make_unique<PeerLinks>(transport_, loop_, listener);
}

// Peers should see the close at once, but this may run inside a link's callback, so it is posted.
void PeerConnections::close() {
  if (links_ == nullptr) return;
  links_->detach();
  loop_.post([links = std::shared_ptr<PeerLinks>(std::move(links_))] { links->stop(); });
}

void PeerConnections::accept(Channel channel, LinkPtr link) {
  if (links_ != nullptr) links_->accept(channel, std::move(link));
}

void PeerConnections::reach_members() {
  if (links_ != nullptr) links_->reach(directory_.peers_to_reach());
}

// Deferred, because this may run inside a callback of a link that will be closed.
void PeerConnections::reach_soon() {
  if (!reach_timer_.pending()) reach_timer_.after(Duration{0}, [this] { reach_members(); });
}

std::vector<ControllerId> PeerConnections::reached() const {
  CHECK(is_open());
  return links_->reached();
}

FrameHead PeerConnections::head_to(const VoterId& to, Term term) {
  return {persistence_.cluster_id(),
          {options_.self, options_.directory_id},
          to,
          term,
          persistence_.record().boot,
          ++last_request_,
          session_};
}

bool PeerConnections::send(ControllerId peer, Channel channel, std::string frame) {
  CHECK(is_open());
  return links_->send(peer, channel, std::move(frame));
}

void PeerConnections::send_transfer(const VoterId& to, Term term, Channel channel,
                                    const TransferBody& body) {
  send(to.id, channel, encode(head_to(to, term), body));
}

}  // namespace barnabas::raft
