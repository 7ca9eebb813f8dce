#include "common/net/tls_acceptor.h"

#include <netinet/tcp.h>
#include <sys/ioctl.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "common/bytes.h"

namespace barnabas {
namespace {

constexpr Duration kFloodedHandshakeGrace = std::chrono::seconds(1);
// Named limit on the wait for a slot, in handshake timeouts. Clients give up before that.
constexpr int kMaxQueuedTimeouts = 6;
// Closing a socket with unread input resets it, and the peer might lose the alert.
constexpr Duration kAlertLinger = std::chrono::seconds(1);
constexpr char kHandshakeRecord = 0x16;
constexpr size_t kRecordHeaderBytes = 5;
constexpr size_t kMessageHeaderBytes = 4;
// Named limit: OpenSSL allocates the length that a ClientHello declares.
constexpr size_t kMaxClientHelloBytes = size_t{16} << 10;

}  // namespace

void refuse_plaintext(int socket, const tls::Context& context) {
  constexpr std::array<char, 7> kAlert = {0x15, 3, 3, 0, 2, 2, 10};
  [[maybe_unused]] const ssize_t sent = ::send(socket, kAlert.data(), kAlert.size(), MSG_NOSIGNAL);
  tls::report_failed_handshake(context, peer_address(socket).endpoint(),
                               "it does not speak TLS. Usual cause: its security protocol is "
                               "PLAINTEXT or SASL_PLAINTEXT");
}

struct TlsAcceptor::Pending final : EventLoop::Watcher {
  enum class Phase : uint8_t { kHello, kQueued, kActive, kClosing };

  Pending(TlsAcceptor& acceptor, AcceptedSocket from)
      : owner(acceptor), accepted(std::move(from)), peer(peer_address(socket()).endpoint()) {}
  ~Pending() {
    if (watch != nullptr) owner.loop_.unwatch(watch);
  }
  void ready(uint32_t events) override { owner.ready(*this, events); }
  int socket() const { return accepted.socket.get(); }

  TlsAcceptor& owner;
  AcceptedSocket accepted;
  const Endpoint peer;
  uint64_t id = 0;
  std::shared_ptr<const tls::Context> context;
  Done done;
  Phase phase = Phase::kHello;
  Instant activated{};
  EventLoop::Watch* watch = nullptr;
  Timer timer{owner.loop_};
};

TlsAcceptor::TlsAcceptor(const std::string& thread_name, size_t max_active, Duration timeout)
    : max_active_(max_active), timeout_(timeout), thread_(thread_name) {}

TlsAcceptor::~TlsAcceptor() { thread_.stop(); }

void TlsAcceptor::accept(AcceptedSocket accepted, std::shared_ptr<const tls::Context> context,
                         Done done) {
  loop_.post([this, accepted = std::move(accepted), context = std::move(context),
              done = std::move(done)]() mutable {
    auto made = std::make_unique<Pending>(*this, std::move(accepted));
    Pending& pending = *made;
    pending.id = ++last_id_;
    pending.context = std::move(context);
    pending.done = std::move(done);
    const int on = 1;
    ::setsockopt(pending.socket(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    pending.watch = loop_.watch(pending.socket(), pending);
    const bool is_candidate = pending.accepted.ticket.is_candidate();
    pending.timer.after(is_candidate ? ConnectionReserve::kMaxSilence : timeout_,
                        [this, &pending] { time_out(pending); });
    pending_.emplace(pending.id, std::move(made));
  });
}

void TlsAcceptor::ready(Pending& pending, uint32_t events) {
  const bool hung_up = (events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) != 0;
  switch (pending.phase) {
    case Pending::Phase::kHello:
      return read_hello(pending, hung_up);
    case Pending::Phase::kQueued:
      if (hung_up) remove(pending);
      return;
    case Pending::Phase::kActive:
      return step(pending);
    case Pending::Phase::kClosing:
      return discard_input(pending);
  }
}

// The bytes stay in the kernel. A connection that closes without a word is a health check.
void TlsAcceptor::read_hello(Pending& pending, bool hung_up) {
  std::array<char, kRecordHeaderBytes + kMessageHeaderBytes> head{};
  const ssize_t got = ::recv(pending.socket(), head.data(), head.size(), MSG_PEEK);
  if (got > 0 && head[0] != kHandshakeRecord) {
    refuse_plaintext(pending.socket(), *pending.context);
    return close_gently(pending);
  }
  if (hung_up) return remove(pending);
  if (got < std::ssize(head)) return;
  const size_t record = load_big_endian<uint16_t>(head.data() + 3);
  const size_t hello = load_big_endian<uint32_t>(head.data() + kRecordHeaderBytes) & 0xffffffU;
  if (record < kMessageHeaderBytes || record > tls::kRecordBytes || hello > kMaxClientHelloBytes) {
    tls::report_failed_handshake(*pending.context, pending.peer,
                                 "its ClientHello has a bad length");
    return remove(pending);
  }
  int available = 0;
  ::ioctl(pending.socket(), FIONREAD, &available);
  if (static_cast<size_t>(available) < kRecordHeaderBytes + record) return;
  pending.phase = Pending::Phase::kQueued;
  queued_.insert(pending.id);
  watch_queued(pending, kMaxQueuedTimeouts);
  schedule_activation(loop_.now());
}

void TlsAcceptor::watch_queued(Pending& pending, int timeouts_left) {
  pending.timer.after(timeout_, [this, &pending, timeouts_left] {
    if (timeouts_left > 1 && !is_flooded()) return watch_queued(pending, timeouts_left - 1);
    count_displaced(pending);
    time_out(pending);
  });
}

void TlsAcceptor::step(Pending& pending) {
  switch (pending.accepted.tls->handshake()) {
    case tls::Session::Step::kWantRead:
    case tls::Session::Step::kWantWrite:
      return;
    case tls::Session::Step::kFailed:
      pending.accepted.tls->report_failure(pending.peer);
      return close_gently(pending);
    case tls::Session::Step::kDone:
      break;
  }
  loop_.unwatch(std::exchange(pending.watch, nullptr));
  if (stalls_ > 0) --stalls_;
  last_completion_ = loop_.now();
  pending.done(std::move(pending.accepted));
  remove(pending);
}

void TlsAcceptor::close_gently(Pending& pending) {
  release_slot(pending);
  pending.phase = Pending::Phase::kClosing;
  pending.accepted.tls.reset();
  ::shutdown(pending.socket(), SHUT_WR);
  pending.timer.after(kAlertLinger, [this, &pending] { remove(pending); });
  discard_input(pending);
}

void TlsAcceptor::discard_input(Pending& pending) {
  for (int reads = 0; reads < 2; ++reads) {
    const ssize_t got = ::recv(pending.socket(), loop_.scratch(), EventLoop::kScratchBytes, 0);
    if (got < 0 && errno == EAGAIN) return;
    if (got <= 0) break;
  }
  remove(pending);
}

void TlsAcceptor::expire(Pending& pending, bool makes_room) {
  const std::pair slot(pending.activated, pending.id);
  step(pending);
  if (!active_.contains(slot)) return;
  if (!queued_.empty()) {
    if (loop_.now() >= last_stall_ + timeout_) stalls_ = 0;
    stalls_ = std::min(stalls_ + 1, 2 * max_active_);
    last_stall_ = loop_.now();
  }
  if (makes_room) count_displaced(pending);
  time_out(pending);
}

bool TlsAcceptor::is_flooded() const {
  return stalls_ >= max_active_ && loop_.now() < last_stall_ + timeout_;
}

void TlsAcceptor::count_displaced(const Pending& pending) {
  pending.accepted.ticket.count(&TcpStats::over_max_unauthenticated);
  note_refusal(SharedLimit::kPendingLogins, pending.peer.host);
}

void TlsAcceptor::time_out(Pending& pending) {
  tls::report_failed_handshake(*pending.context, pending.peer, "it did not finish in time");
  remove(pending);
}

void TlsAcceptor::remove(Pending& pending) {
  release_slot(pending);
  const uint64_t id = pending.id;
  queued_.erase(id);
  pending_.erase(id);
}

void TlsAcceptor::release_slot(Pending& pending) {
  if (active_.erase({pending.activated, pending.id}) > 0) schedule_activation(loop_.now());
}

void TlsAcceptor::schedule_activation(Instant when) {
  if (queued_.empty()) return;
  activation_timer_.at(when, [this] { activate(); });
}

// Starts one handshake per turn of the loop, so that those under way finish in between.
void TlsAcceptor::activate() {
  if (queued_.empty()) return;
  if (active_.size() >= max_active_) {
    const auto [since, oldest] = *active_.begin();
    const Instant due = is_flooded() ? since + kFloodedHandshakeGrace
                                     : std::max(since, last_completion_) + LoginQueue::kGrace;
    if (loop_.now() < due) return schedule_activation(due);
    expire(*pending_.at(oldest), /*makes_room=*/true);
  }
  Pending& next = *pending_.at(*queued_.rbegin());
  queued_.erase(next.id);
  next.phase = Pending::Phase::kActive;
  next.activated = loop_.now();
  next.accepted.tls = std::make_unique<tls::Session>(next.context, next.socket());
  active_.emplace(next.activated, next.id);
  next.timer.after(timeout_, [this, &next] { expire(next, /*makes_room=*/false); });
  step(next);
  schedule_activation(loop_.now());
}

}  // namespace barnabas
