// Sends calls of one API to other brokers, over the inter-broker listener. Lives on one loop.
//
// The calls for one broker that arrive in one loop turn, or while all links are busy, share a
// request. A link carries one request at a time, so that a slow response delays only its own calls.
// Links open on demand. The channel never retries: each call ends exactly once.
//
// A Call declares:
//
//   using Request = ...; using Response = ...;  // Kafka messages
//   static constexpr int16_t kVersion = ...;
//   size_t partitions() const;
//   void add_to(Request& request);  // the request may borrow from the call
//   void finish(const Response& response, size_t position);  // position: in the request
//   void fail();  // the other broker may have executed the call, or still may

#pragma once

#include <glog/logging.h>

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "broker/api/brokers_only.h"
#include "broker/partition/partitions.h"
#include "broker/peer/request_link.h"
#include "broker/transaction/service/peer_context.h"

namespace barnabas::transaction {

template <class Call>
class PeerChannel : public std::enable_shared_from_this<PeerChannel<Call>> {
 public:
  static constexpr size_t kMaxLinks = 4;  // to one broker
  static constexpr size_t kMaxQueuedCalls = 10'000;
  static constexpr size_t kMaxPartitionsPerRequest = 10'000;  // a larger call is sent alone
  // Applies to the wait in the queue, and again to the wait for the response.
  static constexpr Duration kTimeout = std::chrono::seconds(10);
  static constexpr Duration kCheckInterval = std::chrono::milliseconds(100);

  PeerChannel(PeerContext context, Executor& loop, std::unique_ptr<Random> random)
      : context_(std::move(context)), loop_(loop), random_(std::move(random)) {}

  // May call call.fail() before it returns.
  void send(BrokerId to, Call call) {
    if (stopped_) return call.fail();
    Peer& peer = peers_[to];
    if (peer.queue.size() >= kMaxQueuedCalls) return call.fail();
    peer.queue.push_back({std::move(call), loop_.now() + kTimeout});
    post_service();
  }

  // Closes the links and drops the open calls.
  void stop() {
    stopped_ = true;
    peers_.clear();
  }

 private:
  struct Queued {
    Call call;
    Instant deadline;
  };
  struct Peer;

  struct Lane final : peer::RequestLinkEvents {
    Lane(PeerChannel& owner, Peer& to)
        : channel(owner),
          peer(to),
          link(owner.context_.dialer, owner.loop_, Channel::kReport, *owner.random_, *this) {}

    void link_ready() override {
      opened = true;
      channel.post_service();
    }
    void answered(const absl::Status& status, const typename Call::Response& response) {
      std::vector<Call> done = std::exchange(calls, {});
      for (size_t i = 0; i < done.size(); ++i) {
        status.ok() ? done[i].finish(response, i) : done[i].fail();
      }
      if (!peer.queue.empty()) channel.post_service();
    }
    void link_lost() override {
      lost = true;
      channel.post_service();
    }

    PeerChannel& channel;
    Peer& peer;
    peer::RequestLink link;
    std::vector<Call> calls;  // in flight
    Instant deadline{};       // for the connection or the response
    bool opened = false;
    bool lost = false;
  };

  struct Peer {
    BrokerEpoch epoch = kNoBrokerEpoch;
    int32_t demotions = 0;  // of both ends
    std::deque<Queued> queue;
    std::vector<std::unique_ptr<Lane>> lanes;
  };

  void post_service() {
    if (std::exchange(posted_, true)) return;
    loop_.post([weak = this->weak_from_this()] {
      const auto self = weak.lock();
      if (self == nullptr) return;
      self->posted_ = false;
      self->service();
    });
  }

  void service() {
    bool busy = false;
    for (auto& [id, peer] : peers_) busy |= service_peer(id, peer);
    if (!busy || std::exchange(checking_, true)) return;
    loop_.after(kCheckInterval, [weak = this->weak_from_this()] {
      const auto self = weak.lock();
      if (self == nullptr) return;
      self->checking_ = false;
      self->service();
    });
  }

  // True while calls or connection attempts are open.
  bool service_peer(BrokerId id, Peer& peer) {
    const auto idle = [](const auto& lane) { return !lane->lost && lane->link.ready(); };
    if (peer.queue.empty() && std::ranges::all_of(peer.lanes, idle)) return false;
    std::optional<Endpoint> endpoint;
    BrokerEpoch epoch = kNoBrokerEpoch;
    int32_t demotions = 0;
    context_.session.with_image([&](const metadata::Image& image) {
      const metadata::BrokerImage* broker = image.broker(id);
      if (broker == nullptr || broker->fenced) return;
      endpoint = partition::endpoint_of(*broker, context_.listener);
      epoch = broker->epoch;
      const metadata::BrokerImage* own = image.broker(context_.self);
      demotions = broker->demotions + (own == nullptr ? 0 : own->demotions);
    });
    const bool restarted = std::exchange(peer.epoch, epoch) != epoch;
    // The link may be cut, and the open calls probably belong to another broker now.
    const bool demoted = std::exchange(peer.demotions, demotions) < demotions;
    const Instant now = loop_.now();
    bool unreachable = !endpoint.has_value();
    std::vector<Call> lost;
    std::erase_if(peer.lanes, [&](const std::unique_ptr<Lane>& lane) {
      const bool waits = !lane->opened || !lane->calls.empty();
      const bool late = waits && lane->deadline <= now;
      if (!lane->lost && !late && !restarted && !demoted) return false;
      unreachable |= (!lane->opened || (waits && demoted)) && !restarted;
      for (Call& call : lane->calls) lost.push_back(std::move(call));
      return true;
    });
    for (Call& call : lost) call.fail();
    while (!peer.queue.empty() && (unreachable || peer.queue.front().deadline <= now)) {
      Call call = std::move(peer.queue.front().call);
      peer.queue.pop_front();
      call.fail();
    }

    bool connecting = false;
    bool in_flight = false;
    for (const std::unique_ptr<Lane>& lane : peer.lanes) {
      if (lane->link.ready() && !peer.queue.empty()) send_request(peer, *lane);
      connecting |= !lane->opened;
      in_flight |= !lane->calls.empty();
    }
    if (!peer.queue.empty() && !connecting && peer.lanes.size() < kMaxLinks) {
      Lane& lane = *peer.lanes.emplace_back(std::make_unique<Lane>(*this, peer));
      lane.deadline = now + kTimeout;
      lane.link.connect(*endpoint);
    }
    return connecting || in_flight || !peer.queue.empty();
  }

  void send_request(Peer& peer, Lane& lane) {
    size_t partitions = 0;
    while (!peer.queue.empty()) {
      partitions += peer.queue.front().call.partitions();
      if (!lane.calls.empty() && partitions > kMaxPartitionsPerRequest) break;
      lane.calls.push_back(std::move(peer.queue.front().call));
      peer.queue.pop_front();
    }
    typename Call::Request request;
    for (Call& call : lane.calls) call.add_to(request);
    lane.deadline = loop_.now() + kTimeout;
    lane.link.template call<typename Call::Response>(request, {Call::kVersion, api::kPeerClientId},
                                                     Duration::zero(),
                                                     std::bind_front(&Lane::answered, &lane));
  }

  const PeerContext context_;
  Executor& loop_;
  const std::unique_ptr<Random> random_;
  std::map<BrokerId, Peer> peers_;
  bool posted_ = false;
  bool checking_ = false;
  bool stopped_ = false;
};

}  // namespace barnabas::transaction
