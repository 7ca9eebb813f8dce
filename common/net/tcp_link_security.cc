// The parts of a TcpLink that only TLS and SASL listeners use.

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "common/log_limit.h"
#include "common/net/tcp_link.h"

namespace barnabas {
namespace {

constexpr Duration kOverdueLoginInterval = std::chrono::seconds(1);

void log_tls_failure(const tls::Session& session, const Endpoint& peer, Instant now) {
  if (session.failure() == tls::Failure::kNone) return;
  static LogLimit limit(std::chrono::seconds(1));
  if (const auto held_back = limit.admit(now)) {
    LOG(WARNING) << "the TLS connection with " << peer << " failed: " << session.failure_text()
                 << " (" << *held_back << " more since the last such line)";
  }
}

}  // namespace

void TcpLink::begin_handshake() {
  tls_ = std::make_unique<tls::Session>(options_.dial_tls, socket_.get(), peer_.host);
  connect_timer_.after(options_.handshake_timeout, [this] { finish(Close::kTimeout); });
  continue_handshake();
}

void TcpLink::continue_handshake() {
  const tls::Session::Step step = tls_->handshake();
  if (step == tls::Session::Step::kFailed) {
    log_tls_failure(*tls_, peer_, loop_.woke_at());
    return finish(Close::kProtocol);
  }
  if (step != tls::Session::Step::kDone) return;
  principal_ = tls_->principal();
  // The handshake has used up the edges that would have said so.
  readable_ = writable_ = true;
  become_open();
}

bool TcpLink::read_encrypted(size_t& taken) {
  const std::span<char> room = reader_.room();
  const tls::Session::Received got =
      tls_->receive_many(room, {loop_.scratch(), EventLoop::kScratchBytes});
  if (got.ended) {
    if (tls_->failure() != tls::Failure::kClosed) log_tls_failure(*tls_, peer_, loop_.woke_at());
    finish(Close::kPeer);
    return false;
  }
  taken += got.consumed;
  if (got.consumed > 0) last_activity_ = loop_.woke_at();
  if (got.drained && (!hung_up_ || got.consumed == 0)) readable_ = false;
  const size_t direct = std::min(got.bytes, room.size());
  reader_.filled(direct);
  return deliver({loop_.scratch(), got.bytes - direct});
}

void TcpLink::limit_frames(size_t bytes) {
  if (ticket_.frames() == nullptr || state_ == State::kClosed) return;
  reader_.set_limit(std::min(bytes, options_.max_frame_bytes));
  end_login(/*logged_in=*/true);
  if (bytes == SIZE_MAX) return;
  login_waits_ = true;
  login_ = ticket_.begin_login(
      loop_.now(), tasks_.on_loop([this](LoginQueue::Event event) { login_changed(event); }));
}

void TcpLink::login_changed(LoginQueue::Event event) {
  if (login_ == 0) return;
  if (event == LoginQueue::Event::kActive) {
    login_waits_ = false;
    read_since_ = loop_.now();
    watch_login(LoginQueue::kGrace);
    return read_later();
  }
  note_refusal(SharedLimit::kPendingLogins, peer_.host);
  static LogLimit limit(std::chrono::seconds(1));
  if (const auto held_back = limit.admit(loop_.woke_at())) {
    LOG(WARNING) << "closing the connection from " << peer_ << ": it is the oldest of "
                 << "too many that have not logged in; max.unauthenticated.connections is "
                 << options_.max_unauthenticated << " (" << *held_back
                 << " more since the last such line)";
  }
  finish(Close::kTimeout);
}

void TcpLink::watch_login(Duration delay) {
  login_timer_.after(delay, [this] {
    ticket_.advance_logins(loop_.now());
    watch_login(kOverdueLoginInterval);
  });
}

void TcpLink::end_login(bool logged_in) {
  if (login_ == 0) return;
  login_timer_.cancel();
  login_waits_ = false;
  ticket_.end_login(std::exchange(login_, 0), logged_in, loop_.now());
}

void TcpLink::end_security() {
  end_login(/*logged_in=*/false);
  if (tls_ != nullptr) std::exchange(tls_, nullptr)->shut_down();
}

}  // namespace barnabas
