#include "common/net/tcp_link.h"

#include <errno.h>
#include <glog/logging.h>
#include <netinet/tcp.h>
#include <stdint.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "common/log_limit.h"

namespace barnabas {
namespace {

// A connection that always has more to read gives way to the others of its loop after this much.
constexpr size_t kBytesPerTurn = 1024 * 1024;
// And after so many frames: small requests are much work for few bytes.
constexpr int kFramesPerTurn = 256;
constexpr Duration kAskForMemoryAgain = std::chrono::milliseconds(10);
// Per TcpOptions::progress_interval. A peer that delivers less counts as stalled.
constexpr size_t kLeastProgressBytes = size_t{16} << 10;

void set_socket_options(int socket) {
  const int on = 1;
  ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  ::setsockopt(socket, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
}

// `queue` is FIONREAD (received and not read) or TIOCOUTQ (written and not acknowledged).
size_t bytes_in_kernel(int socket, unsigned queue) {
  int count = 0;
  return ::ioctl(socket, queue, &count) == 0 ? static_cast<size_t>(count) : 0;
}

}  // namespace

Fd start_connecting(const SocketAddress& address) {
  Fd socket(::socket(address.family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!socket.ok()) return socket;
  set_socket_options(socket.get());
  if (::connect(socket.get(), address.get(), address.size) != 0 && errno != EINPROGRESS) {
    const int error = errno;
    socket.reset();
    errno = error;
  }
  return socket;
}

Close meaning_of_connect_error(int error) {
  return error == ECONNREFUSED ? Close::kRefused : Close::kTimeout;
}

int connect_error(int socket) {
  int error = 0;
  socklen_t size = sizeof error;
  ::getsockopt(socket, SOL_SOCKET, SO_ERROR, &error, &size);
  if (error != 0) return error;
  const SocketAddress here = local_address(socket), there = peer_address(socket);
  const bool same =
      here.size == there.size && ::memcmp(&here.storage, &there.storage, here.size) == 0;
  return same ? ECONNREFUSED : 0;
}

TcpLink::TcpLink(EventLoop& loop, const TcpOptions& options, AcceptedSocket accepted)
    : loop_(loop),
      options_(options),
      state_(State::kOpen),
      socket_(std::move(accepted.socket)),
      ticket_(std::move(accepted.ticket)),
      tls_(std::move(accepted.tls)),
      principal_(tls_ == nullptr ? Principal{} : tls_->principal()),
      local_(local_address(socket_.get()).endpoint()),
      peer_(peer_address(socket_.get()).endpoint()),
      reader_(options.max_frame_bytes),
      writable_(true),
      last_activity_(loop.woke_at()) {
  set_socket_options(socket_.get());
  watch_ = loop_.watch(socket_.get(), *this);
  if (options_.idle_timeout > Duration(0)) watch_idleness(options_.idle_timeout);
  if (ticket_.is_candidate()) watch_candidate();
}

TcpLink::TcpLink(EventLoop& loop, const TcpOptions& options, Endpoint to, LinkSink& sink)
    : loop_(loop),
      options_(options),
      sink_(&sink),
      state_(State::kConnecting),
      peer_(std::move(to)),
      reader_(options.max_response_bytes) {
  // For the name, first: where one of two name servers is dead each question takes 5 s.
  constexpr Duration kLookUp = std::chrono::seconds(15);
  connect_timer_.after(kLookUp, [this] { finish(Close::kTimeout); });
}

TcpLink::~TcpLink() {
  tasks_.close();
  if (destroyed_ != nullptr) *destroyed_ = true;
  give_memory_back();
  end_security();
  if (watch_ != nullptr) loop_.unwatch(watch_);
}

void TcpLink::connect_to(std::vector<SocketAddress> addresses) {
  addresses_ = std::move(addresses);
  connect_next();
}

void TcpLink::fail(Close why) {
  last_failure_ = why;
  addresses_.clear();
  connect_next();
}

void TcpLink::connect_next() {
  if (watch_ != nullptr) loop_.unwatch(std::exchange(watch_, nullptr));
  socket_.reset();
  connect_timer_.after(options_.connect_timeout, [this] {
    last_failure_ = Close::kTimeout;
    connect_next();
  });
  while (!addresses_.empty()) {
    socket_ = start_connecting(addresses_.front());
    addresses_.erase(addresses_.begin());
    if (socket_.ok()) {
      // Connected already or not: the first "writable" is the news.
      watch_ = loop_.watch(socket_.get(), *this);
      return;
    }
    last_failure_ = meaning_of_connect_error(errno);
  }
  finish_later(last_failure_);
}

void TcpLink::connect_ready() {
  const int error = connect_error(socket_.get());
  if (error != 0) {
    last_failure_ = meaning_of_connect_error(error);
    if (!addresses_.empty()) return connect_next();
    return finish(last_failure_);
  }
  if (options_.dial_tls != nullptr) return begin_handshake();
  become_open();
}

void TcpLink::become_open() {
  connect_timer_.cancel();
  state_ = State::kOpen;
  local_ = local_address(socket_.get()).endpoint();
  sink_->opened();
}

void TcpLink::start(LinkSink& sink) {
  sink_ = &sink;
  if (state_ == State::kOpen) read_later();
}

void TcpLink::ready(uint32_t events) {
  if (state_ == State::kClosed) return;
  bool destroyed = false;
  destroyed_ = &destroyed;
  in_loop_call_ = true;
  if (state_ == State::kConnecting) {
    if (tls_ != nullptr) {
      continue_handshake();
    } else if ((events & (EPOLLOUT | EPOLLERR | EPOLLHUP)) != 0) {
      connect_ready();
    }
    if (destroyed) return;
  }
  if (state_ == State::kOpen || state_ == State::kClosing) {
    if ((events & EPOLLOUT) != 0) writable_ = true;
    if ((events & (EPOLLIN | EPOLLRDHUP | EPOLLHUP | EPOLLERR)) != 0) readable_ = true;
    if ((events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) != 0) hung_up_ = true;
    // A reset while nothing is read: what it has sent before is not worth a place among the
    // connections.
    if (state_ == State::kOpen && muted_ && (events & EPOLLERR) != 0) finish(Close::kPeer);
    if (destroyed) return;
    // The reserve has shut the socket down for a newer candidate, and this link may not be reading.
    if (ticket_.is_candidate() && (events & EPOLLHUP) != 0) finish(Close::kLocal);
    if (destroyed) return;
    if (state_ == State::kOpen) read_some();
    if (destroyed) return;
    flush();
    if (destroyed) return;
  }
  watch_progress();
  in_loop_call_ = false;
  destroyed_ = nullptr;
}

void TcpLink::read_some() {
  if (sink_ != nullptr && muted_ && hung_up_ && unparsed_.empty() &&
      bytes_in_kernel(socket_.get(), FIONREAD) == 0) {
    return finish(Close::kPeer);
  }
  size_t taken = 0;
  frames_left_ = kFramesPerTurn;
  while (reading()) {
    if (!unparsed_.empty()) {
      const std::string bytes = std::exchange(unparsed_, {});
      if (!deliver(bytes)) return;
      continue;
    }
    if (!readable_) return;
    if (taken >= kBytesPerTurn) return read_later();
    if (!take_memory()) return;
    if (tls_ != nullptr) {
      if (!read_encrypted(taken)) return;
      continue;
    }
    const std::span<char> room = reader_.room();
    const iovec into[2] = {{room.data(), room.size()}, {loop_.scratch(), EventLoop::kScratchBytes}};
    const ssize_t n = ::readv(socket_.get(), into, 2);
    if (n < 0) {
      if (errno == EINTR) continue;
      if (errno != EAGAIN) return finish(Close::kPeer);
      readable_ = false;
      return;
    }
    if (n == 0) return finish(Close::kPeer);
    const auto got = static_cast<size_t>(n);
    taken += got;
    last_activity_ = loop_.woke_at();
    const size_t direct = std::min(got, room.size());
    reader_.filled(direct);
    // A short read has emptied the socket, unless there is an end of file behind it.
    if (got < room.size() + EventLoop::kScratchBytes && !hung_up_) readable_ = false;
    if (!deliver({loop_.scratch(), got - direct})) return;
  }
}

bool TcpLink::deliver(std::string_view bytes) {
  bool* const destroyed = destroyed_;
  for (;;) {
    if (!reading() || frames_left_ == 0) {
      unparsed_.assign(bytes);
      if (reading()) read_later();
      return false;
    }
    Buffer frame;
    switch (reader_.next(bytes, frame)) {
      case FrameReader::Result::kFrame:
        --frames_left_;
        give_memory_back();
        sink_->frame(std::move(frame));
        if (*destroyed || state_ == State::kClosed) return false;
        continue;
      case FrameReader::Result::kNeedMore:
        return true;
      case FrameReader::Result::kBad: {
        static LogLimit limit(std::chrono::seconds(1));
        if (const auto held_back = limit.admit(loop_.woke_at())) {
          LOG(WARNING) << "closing the connection from " << peer_ << ": it announced a frame of "
                       << reader_.refused_length() << " bytes, and the limit is " << reader_.limit()
                       << ". Usual cause: a client that does not speak "
                       << "this protocol, or TLS to a plaintext port. (" << *held_back
                       << " more since the last such line)";
        }
        finish(Close::kProtocol);
        return false;
      }
    }
  }
}

void TcpLink::read_later() {
  if (read_posted_) return;
  read_posted_ = true;
  tasks_.post([this] {
    read_posted_ = false;
    ready(0);
  });
}

bool TcpLink::take_memory() {
  const size_t length = reader_.unfinished();
  FrameMemory* const memory = ticket_.frames();
  if (length <= FrameReader::kFirstStep || memory == nullptr) return true;
  const size_t arrived = reader_.received() + bytes_in_kernel(socket_.get(), FIONREAD);
  // The first step is free, and so is the rest of a frame that has arrived in full.
  // The count of encrypted bytes does not prove the latter.
  if (arrived <= FrameReader::kFirstStep || (arrived >= length && tls_ == nullptr)) return true;
  if (memory->grow(charge_, peer_.host, length, std::min(arrived, length))) return true;
  if (!std::exchange(frame_progress_.waited_for_memory, true)) {
    ticket_.count(&TcpStats::memory_waits);
  }
  static LogLimit limit(std::chrono::seconds(10));
  if (limit.admit(loop_.woke_at()).has_value()) {
    LOG(WARNING) << "a request of " << length << " bytes from " << peer_
                 << " waits for memory: partly received requests fill their part of "
                 << "queued.max.request.bytes=" << options_.max_unfinished_bytes
                 << " or of queued.max.request.bytes.per.ip. Usual cause: many large requests "
                 << "over slow networks; raise the limits if this continues";
  }
  memory_timer_.after(kAskForMemoryAgain, [this] { ready(0); });
  return false;
}

void TcpLink::give_memory_back() {
  frame_progress_ = {};
  memory_timer_.cancel();
  if (charge_.bytes > 0) ticket_.frames()->release(charge_, peer_.host);
}

void TcpLink::watch_progress() {
  if (progress_timer_.pending() || state_ != State::kOpen || ticket_.frames() == nullptr) return;
  if (reader_.unfinished() == 0 && queue_.empty()) return;
  progress_timer_.after(options_.progress_interval, [this] { check_progress(); });
}

void TcpLink::check_progress() {
  if (state_ != State::kOpen) return;
  const auto exceeds = [](Duration time, Duration limit) {
    return limit > Duration::zero() && time >= limit;
  };
  const size_t taken = written_ - bytes_in_kernel(socket_.get(), TIOCOUTQ);
  const bool peer_reads = std::exchange(taken_by_peer_, taken) != taken || queue_.empty();
  unread_for_ = peer_reads ? Duration::zero() : unread_for_ + options_.progress_interval;
  if (exceeds(unread_for_, options_.send_timeout)) {
    return close_slow_peer(&TcpStats::send_timeouts,
                           "it read no response within socket.response.send.timeout.ms");
  }
  if (reader_.unfinished() > 0) {
    const size_t received = reader_.received();
    const size_t progress = received - std::exchange(frame_progress_.received, received);
    const bool blocks_others = ticket_.frames()->blocks_others(charge_, peer_.host);
    // If bytes pile up in the socket, or the link is muted, the delay is on this side.
    const bool held_up =
        muted_ || bytes_in_kernel(socket_.get(), FIONREAD) >=
                      std::min(kLeastProgressBytes, reader_.unfinished() - received);
    if (std::exchange(frame_progress_.checked, true) && !held_up) {
      frame_progress_.spent += options_.progress_interval;
      if (exceeds(frame_progress_.spent, options_.receive_timeout)) {
        return close_slow_peer(&TcpStats::receive_timeouts,
                               "a request was incomplete after socket.request.receive.timeout.ms");
      }
      if (blocks_others && progress < kLeastProgressBytes) {
        note_refusal(SharedLimit::kRequestMemory, peer_.host);
        return close_slow_peer(&TcpStats::stalled_with_memory,
                               "its request stalled while others waited for its part of "
                               "queued.max.request.bytes");
      }
    }
  }
  watch_progress();
}

void TcpLink::close_slow_peer(uint64_t TcpStats::* event, const char* reason) {
  ticket_.count(event);
  static LogLimit limit(std::chrono::seconds(1));
  if (const auto held_back = limit.admit(loop_.woke_at())) {
    LOG(WARNING) << "closing the slow connection from " << peer_ << ": " << reason << " ("
                 << *held_back << " more since the last such line)";
  }
  finish(Close::kTimeout);
}

bool TcpLink::send(BufferChain frame) {
  if (state_ == State::kClosed || state_ == State::kClosing) return true;
  if (total_size(frame) > INT32_MAX) {
    LOG(ERROR) << "a frame of " << total_size(frame) << " bytes for " << peer_
               << " has no length in this protocol; closing the link";
    finish_later(Close::kLocal);
    return true;
  }
  const bool at_once = queue_.empty() && writable_ && !in_loop_call_;
  queue_.push(std::move(frame));
  if (at_once) {
    size_t written = 0;
    switch (queue_.flush(socket_.get(), written, tls_.get())) {
      case SendQueue::Result::kEmpty:
        break;
      case SendQueue::Result::kBlocked:
        writable_ = false;
        break;
      case SendQueue::Result::kError:
        finish_later(Close::kPeer);
        break;
    }
    if (written > 0) last_activity_ = loop_.woke_at();
    written_ += written;
    watch_progress();
  }
  if (queue_.bytes() > options_.max_queued_bytes) over_limit_ = true;
  return !over_limit_;
}

void TcpLink::flush() {
  if (state_ != State::kOpen && state_ != State::kClosing) return;
  if (!queue_.empty()) {
    if (!writable_) return;
    size_t written = 0;
    const SendQueue::Result result = queue_.flush(socket_.get(), written, tls_.get());
    if (written > 0) last_activity_ = loop_.woke_at();
    written_ += written;
    if (result == SendQueue::Result::kBlocked) writable_ = false;
    if (result == SendQueue::Result::kError) {
      return finish(state_ == State::kClosing ? Close::kLocal : Close::kPeer);
    }
    if (result != SendQueue::Result::kEmpty) return;
  }
  if (state_ == State::kClosing) return finish(Close::kLocal);
  if (std::exchange(over_limit_, false)) {
    bool* const destroyed = destroyed_;
    sink_->drained();
    if (*destroyed) return;
    // Send the frames that drained() has queued.
    if (!queue_.empty()) flush();
  }
}

void TcpLink::mute(bool muted) {
  if (muted_ == muted) return;
  muted_ = muted;
  if (!muted && state_ == State::kOpen) read_later();
}

void TcpLink::close() {
  if (state_ == State::kClosed || state_ == State::kClosing) return;
  if (state_ == State::kConnecting) return finish_later(Close::kLocal);
  state_ = State::kClosing;
  read_later();  // its flush() ends the link if nothing is left to send
  close_timer_.after(options_.close_timeout, [this] { finish(Close::kLocal); });
}

void TcpLink::finish(Close why) {
  if (state_ == State::kClosed) return;
  state_ = State::kClosed;
  connect_timer_.cancel();
  idle_timer_.cancel();
  close_timer_.cancel();
  progress_timer_.cancel();
  if (watch_ != nullptr) loop_.unwatch(std::exchange(watch_, nullptr));
  end_security();
  candidate_timer_.cancel();
  if (ticket_.is_candidate()) ticket_.release();
  socket_.reset();
  reader_.abandon();
  queue_.clear();
  unparsed_.clear();
  give_memory_back();
  if (sink_ != nullptr) sink_->closed(why);
}

void TcpLink::finish_later(Close why) {
  tasks_.post([this, why] { finish(why); });
}

void TcpLink::watch_idleness(Duration delay) {
  idle_timer_.after(delay, [this] {
    const Duration idle = loop_.now() - last_activity_;
    const Duration allowed = options_.idle_timeout;
    if (idle >= allowed) return finish(Close::kTimeout);
    watch_idleness(allowed - idle);
  });
}

}  // namespace barnabas
