#include "client/connection/wire.h"

#include <fcntl.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdlib.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "common/tls/session.h"

namespace barnabas::client {
namespace {

using SteadyTime = std::chrono::steady_clock::time_point;

SteadyTime after(Wire::Time limit) { return std::chrono::steady_clock::now() + limit; }

}  // namespace

LookUp look_up(const Endpoint& endpoint) {
  LookUp out;
  if (const auto numeric = numeric_address(endpoint)) {
    out.addresses.push_back(*numeric);
    return out;
  }
  // A name server that is silent would hold us up for longer than anybody watches.
  setenv("RES_OPTIONS", "timeout:2 attempts:1", /*overwrite=*/0);
  auto found = look_up_addresses(endpoint);
  if (found.ok()) {
    out.addresses = *std::move(found);
  } else {
    out.error = std::string(found.status().message());
  }
  return out;
}

Wire::Wire() = default;
Wire::~Wire() = default;

Reach Wire::failed(int error_number) {
  error_ = std::strerror(error_number);
  if (error_number == ECONNREFUSED) return Reach::kRefused;
  if (error_number == ETIMEDOUT) return Reach::kTimedOut;
  if (error_number == ENETUNREACH || error_number == EHOSTUNREACH) return Reach::kUnreachable;
  if (error_number == ECONNRESET || error_number == EPIPE) return Reach::kClosed;
  return Reach::kFailed;
}

Reach Wire::wait(short events, SteadyTime deadline) {
  for (;;) {
    const auto left =
        std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    pollfd one{socket_.get(), events, 0};
    const int ready =
        poll(&one, 1, static_cast<int>(std::clamp<int64_t>(left.count(), 0, 1 << 30)));
    if (ready > 0) return Reach::kOk;
    if (ready == 0) return Reach::kTimedOut;
    if (errno != EINTR) return failed(errno);
  }
}

Reach Wire::connect(const SocketAddress& to, Time limit) {
  tls_.reset();
  first_bytes_.clear();
  socket_ = Fd(socket(to.family(), SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!socket_.ok()) return failed(errno);
  error_.clear();
  const int on = 1;
  setsockopt(socket_.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  if (::connect(socket_.get(), to.get(), to.size) == 0) return Reach::kOk;
  if (errno != EINPROGRESS) return failed(errno);
  if (const Reach reach = wait(POLLOUT, after(limit)); reach != Reach::kOk) return reach;
  int error = 0;
  socklen_t size = sizeof error;
  getsockopt(socket_.get(), SOL_SOCKET, SO_ERROR, &error, &size);
  return error == 0 ? Reach::kOk : failed(error);
}

Reach Wire::start_tls(std::shared_ptr<const tls::Context> context, const std::string& host,
                      Time limit) {
  using Step = tls::Session::Step;
  const SteadyTime deadline = after(limit);
  tls_ = std::make_unique<tls::Session>(std::move(context), socket_.get(), host);
  for (;;) {
    const Step step = tls_->handshake();
    if (step == Step::kDone) return Reach::kOk;
    if (step == Step::kFailed) return failed(EPROTO);
    const Reach reach = step == Step::kWantRead ? wait(POLLIN, deadline) : wait(POLLOUT, deadline);
    if (reach != Reach::kOk) return reach;
  }
}

ssize_t Wire::receive(std::span<char> into) {
  return tls_ != nullptr ? tls_->receive(into) : recv(socket_.get(), into.data(), into.size(), 0);
}

Reach Wire::send(std::string_view bytes, Time limit) {
  const SteadyTime deadline = after(limit);
  while (!bytes.empty()) {
    const ssize_t n = tls_ != nullptr
                          ? tls_->send(bytes)
                          : ::send(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (n > 0) {
      bytes.remove_prefix(static_cast<size_t>(n));
    } else if (errno != EAGAIN && errno != EINTR) {
      const int error = errno;
      char unread = 0;
      if (tls_ != nullptr) tls_->receive({&unread, 1});  // an alert may give the reason
      return failed(error);
    } else if (const Reach reach = wait(POLLOUT, deadline); reach != Reach::kOk) {
      return reach;
    }
  }
  return Reach::kOk;
}

Reach Wire::receive_some(std::string& bytes, Time limit) {
  if (const Reach reach = wait(POLLIN, after(limit)); reach != Reach::kOk) return reach;
  char piece[64];
  const ssize_t n = receive(piece);
  if (n < 0) return failed(errno);
  if (n == 0) return Reach::kClosed;
  bytes.assign(piece, static_cast<size_t>(n));
  return Reach::kOk;
}

Reach Wire::read_exactly(std::string& into, size_t size, SteadyTime until) {
  into.clear();
  char piece[16 * 1024];
  while (into.size() < size) {
    const ssize_t n = receive({piece, std::min(sizeof piece, size - into.size())});
    if (n > 0) {
      into.append(piece, static_cast<size_t>(n));
      if (first_bytes_.size() < 64)
        first_bytes_.append(piece, std::min<size_t>(64, static_cast<size_t>(n)));
    } else if (n == 0) {
      return Reach::kClosed;
    } else if (errno != EAGAIN && errno != EINTR) {
      return failed(errno);
    } else if (const Reach reach = wait(POLLIN, until); reach != Reach::kOk) {
      return reach;
    }
  }
  return Reach::kOk;
}

Reach Wire::receive_frame(std::string& frame, size_t max_size, Time limit) {
  const SteadyTime until = after(limit);
  first_bytes_.clear();
  std::string length;
  if (const Reach reach = read_exactly(length, 4, until); reach != Reach::kOk) return reach;
  size_t size = 0;
  for (const char c : length) size = size << 8 | static_cast<unsigned char>(c);
  if (size > max_size) {
    // The following bytes help to identify the protocol.
    std::string more;
    static_cast<void>(receive_some(more, Time(50)));
    first_bytes_ += more;
    return Reach::kNotKafka;
  }
  return read_exactly(frame, size, until);
}

}  // namespace barnabas::client
