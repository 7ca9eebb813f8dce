// A dialled link whose host name is still being resolved. It queues frames, then hands over to the
// real link, so that the time of the look-up does not count towards the connect timeout.

#pragma once

#include <vector>

#include "common/net/resolver.h"
#include "common/task_scope.h"
#include "common/transport.h"

namespace barnabas {

class ResolvingLink final : public Link {
 public:
  using Dial = absl::AnyInvocable<LinkPtr(const std::vector<SocketAddress>&)>;

  // `dial` runs on `loop` and must connect its link to `sink`.
  ResolvingLink(Resolver& resolver, Endpoint to, Executor& loop, LinkSink& sink,
                size_t max_queued_bytes, Dial dial);
  ~ResolvingLink() override;

  void start(LinkSink&) override {}  // dialled links have their sink from the start
  bool send(BufferChain frame) override;
  void mute(bool muted) override;
  void close() override;
  Endpoint local() const override { return link_ == nullptr ? Endpoint{} : link_->local(); }
  Endpoint peer() const override { return to_; }
  Principal principal() const override {
    return link_ == nullptr ? Principal{} : link_->principal();
  }
  bool peer_uses_logins() const override { return link_ != nullptr && link_->peer_uses_logins(); }

 private:
  void resolved(const Resolver::Addresses& found);

  Resolver& resolver_;
  const Endpoint to_;
  Executor& loop_;
  LinkSink& sink_;
  const size_t max_queued_bytes_;
  Dial dial_;
  uint64_t request_ = 0;
  LinkPtr link_;
  std::vector<BufferChain> queued_;
  size_t queued_bytes_ = 0;
  bool muted_ = false;
  bool closed_ = false;
  TaskScope tasks_{loop_};
};

}  // namespace barnabas
