#include "broker/peer/request_link.h"

#include <glog/logging.h>

namespace barnabas::peer {

RequestLink::RequestLink(const Dialer& dialer, Executor& loop, Channel channel, Random& random,
                         RequestLinkEvents& events)
    : loop_(loop), random_(random), events_(events), client_(dialer, loop, channel, *this) {}

void RequestLink::connect(const Endpoint& to) {
  to_ = to;
  timer_.cancel();
  backoff_.reset();
  const bool lost = outstanding_;
  open_ = outstanding_ = false;
  client_.disconnect();
  if (lost) events_.link_lost();
  client_.connect(*to_);
}

void RequestLink::dial_later() {
  // Jitter between half and all of the delay, so that followers do not all reconnect at once.
  const Duration delay = backoff_.next();
  const auto spread = static_cast<uint64_t>(delay.count()) / 2 + 1;
  const Duration wait(delay.count() / 2 + static_cast<int64_t>(random_.below(spread)));
  timer_.after(wait, [this] { client_.connect(*to_); });
}

void RequestLink::expect_answer(Duration parked) {
  CHECK(ready()) << "a second request while one is outstanding";
  outstanding_ = true;
  answer_due_ = loop_.now() + parked + kPatience;
  if (!watch_.pending()) watch();
}

void RequestLink::watch() {
  watch_.at(answer_due_, [this] {
    if (!outstanding_) return;
    if (loop_.now() < answer_due_) return watch();
    const auto patience = std::chrono::duration_cast<std::chrono::seconds>(kPatience);
    LOG(WARNING) << "broker " << to_string(*to_) << " has not responded for " << patience.count()
                 << " s: connecting again";
    connect(Endpoint(*to_));
  });
}

void RequestLink::connected() {
  open_ = true;
  events_.link_ready();
}

void RequestLink::ended(Close why) {
  VLOG(1) << "link to " << to_string(*to_) << " closed: " << to_string(why);
  const bool by_peer = open_ && why == Close::kPeer;
  open_ = outstanding_ = false;
  if (by_peer) events_.link_closed_by_peer();
  events_.link_lost();
  dial_later();
}

}  // namespace barnabas::peer
