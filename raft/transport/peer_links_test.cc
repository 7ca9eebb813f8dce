// What a node is told of its links. That they are dialled, and dialled again, is seen in whole
// nodes.

#include "raft/transport/peer_links.h"

#include <gtest/gtest.h>

#include "common/sim/sim_transport.h"

namespace barnabas::raft {
namespace {

class AcceptedLink final : public Link {
 public:
  explicit AcceptedLink(LinkSink*& sink) : sink_(sink) {}
  void start(LinkSink& sink) override { sink_ = &sink; }
  bool send(BufferChain) override { return true; }
  void mute(bool) override {}
  void close() override {}
  Endpoint local() const override { return {}; }
  Endpoint peer() const override { return {}; }

 private:
  LinkSink*& sink_;
};

struct Listener final : PeerLinks::Listener {
  std::vector<ControllerId> closed;
  void link_opened(ControllerId) override {}
  void link_closed(ControllerId peer, bool) override { closed.push_back(peer); }
  Heard frame(Channel, const Buffer& bytes, std::optional<int32_t>) override {
    return {ControllerId{bytes.view()[0] - '0'}, {}};
  }
};

// A silence ends links on the side that dialled them. Here they end when TCP gives them up, which
// can be hours later, and on all of a leader's followers at once.
TEST(PeerLinks, S7_TheEndOfALinkThatItsPeerHasReplacedIsNoNews) {
  Simulation simulation(1);
  SimNetwork network(simulation);
  SimTransport transport(network, "n");
  Listener listener;
  PeerLinks links(transport, simulation.start_node("n"), listener);
  LinkSink* sinks[3] = {};
  for (LinkSink*& sink : sinks) {
    links.accept(Channel::kRaft, std::make_unique<AcceptedLink>(sink));
  }
  sinks[0]->frame(Buffer::copy("1"));
  sinks[1]->frame(Buffer::copy("2"));
  sinks[2]->frame(Buffer::copy("1"));
  sinks[0]->closed(Close::kTimeout);
  EXPECT_TRUE(listener.closed.empty());
  sinks[1]->closed(Close::kPeer);
  sinks[2]->closed(Close::kPeer);
  EXPECT_EQ(listener.closed, (std::vector{ControllerId{2}, ControllerId{1}}));
}

}  // namespace
}  // namespace barnabas::raft
