#include "common/http/connection.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/strip.h>
#include <errno.h>
#include <sys/socket.h>

#include <algorithm>
#include <utility>

namespace barnabas::http {
namespace {

// Then the loop serves its other connections and timers, so that a client that sends a long body
// quickly delays neither a health probe nor its own deadline.
constexpr int kReadsPerTurn = 16;
constexpr Duration kDrainLimit = std::chrono::seconds(2);
constexpr size_t kReportedGrowthBytes = 32 << 10;

}  // namespace

Connection::Connection(Fd socket, std::shared_ptr<EventLoop> loop, const Options& options,
                       Server::Handler& handler, Gone gone, Task grew)
    : socket_(std::move(socket)),
      peer_(peer_address(socket_.get()).endpoint()),
      shared_loop_(std::move(loop)),
      loop_(*shared_loop_),
      options_(options),
      handler_(handler),
      gone_(std::move(gone)),
      grew_(std::move(grew)) {}

Connection::~Connection() {
  if (watch_ != nullptr) loop_.unwatch(watch_);
}

void Connection::start() {
  watch_ = loop_.watch(socket_.get(), *this);
  in_handshake_ = options_.tls != nullptr;
  if (in_handshake_) tls_ = std::make_unique<tls::Session>(options_.tls, socket_.get());
  next();
}

void Connection::ready(uint32_t events) {
  const auto self = shared_from_this();
  is_drained_ = false;
  has_hung_up_ |= (events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) != 0;
  if (state_ == State::kReading) flush();  // the rest of a 100 Continue
  if (state_ == State::kReading) read();
  if (state_ == State::kWriting) write();
}

size_t Connection::held_bytes() const {
  if (state_ == State::kClosed) return 0;
  return input_.size() + output_.size() + (parser_.has_value() ? parser_->body_bytes() : 0);
}

void Connection::report_growth() {
  if (held_bytes() < reported_bytes_ + kReportedGrowthBytes) return;
  reported_bytes_ = held_bytes();
  grew_();
}

// ---- Reading ----

void Connection::next() {
  state_ = State::kReading;
  active_at_ = loop_.now();
  begun_ = false;
  reported_bytes_ = 0;
  parser_.emplace(options_);
  // A connection that has sent no request yet gets the shorter limit.
  limit(serial_ == 0 ? options_.read_limit : options_.idle_limit, [this] { close(); });
  if (!input_.empty()) parse();
  if (state_ == State::kReading && !is_drained_) read();
}

bool Connection::finish_handshake() {
  const tls::Session::Step step = tls_->handshake();
  in_handshake_ = step != tls::Session::Step::kDone;
  if (step != tls::Session::Step::kFailed) return !in_handshake_;
  // A TCP health check connects and closes.
  if (tls_->failure() != tls::Failure::kClosed)
    tls_->report_failure(peer_address(socket_.get()).endpoint());
  close();
  return false;
}

void Connection::read() {
  if (in_handshake_ && !finish_handshake()) return;
  char bytes[4096];
  for (int reads = 0; state_ == State::kReading; ++reads) {
    if (reads == kReadsPerTurn) return read_later();
    const ssize_t got =
        tls_ != nullptr ? tls_->receive(bytes) : ::recv(socket_.get(), bytes, sizeof bytes, 0);
    if (got < 0 && errno == EINTR) continue;
    if (got < 0 && errno == EAGAIN) return;
    if (got <= 0) return close();
    is_drained_ = tls_ == nullptr && !has_hung_up_ && got < std::ssize(bytes);
    if (has_unread_body_) continue;
    input_.append(bytes, static_cast<size_t>(got));
    parse();
  }
}

void Connection::read_later() {
  if (std::exchange(read_posted_, true)) return;
  loop_.post([weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->read_posted_ = false;
    if (self->state_ == State::kReading) self->read();
  });
}

void Connection::parse() {
  if (!std::exchange(begun_, true)) {
    limit(options_.read_limit,
          [this] { refuse({.status = 408, .body = "the request did not arrive in time\n"}); });
  }
  const RequestParser::Result result = parser_->parse(input_);
  if (result == RequestParser::Result::kRefused) return refuse(parser_->refusal());
  if (result == RequestParser::Result::kComplete) return dispatch();
  if (parser_->take_continue()) {
    output_ += "HTTP/1.1 100 Continue\r\n\r\n";
    flush();
  }
  report_growth();
}

void Connection::dispatch() {
  Request request = parser_->take_request();
  head_ = request.method == "HEAD";
  keep_alive_ = parser_->keep_alive();
  input_.shrink_to_fit();
  request.caller.tls = tls_ != nullptr;
  if (tls_ != nullptr) request.caller.principal = tls_->principal();
  request.caller.peer = peer_;
  state_ = State::kAnswering;
  const uint64_t serial = ++serial_;
  limit(options_.answer_limit, [this, serial] {
    keep_alive_ = false;
    answer(serial, as_error_page({.status = 503, .body = "the process did not respond in time\n"}));
  });
  handler_(request, Respond(shared_loop_, weak_from_this(), serial));
}

// ---- Writing ----

void Connection::refuse(const Response& response) {
  keep_alive_ = false;
  head_ = false;
  has_unread_body_ = response.status == 411 || response.status == 413 || response.status == 431;
  send(as_error_page(response));
}

Response Connection::as_error_page(const Response& error) const {
  if (options_.error_page == nullptr) return error;
  return options_.error_page(error.status, std::string(absl::StripSuffix(error.body, "\n")));
}

void Connection::answer(uint64_t serial, Response response) {
  if (state_ != State::kAnswering || serial != serial_) return;
  send(response);
}

void Connection::send(const Response& response) {
  // Appends, because a part of a 100 Continue may be unwritten.
  absl::StrAppend(&output_, "HTTP/1.1 ", response.status, " ",
                  std::string(reason_of(response.status)));
  if (response.status != 204) {
    absl::StrAppend(&output_, "\r\nContent-Type: ", response.content_type,
                    "\r\nContent-Length: ", response.body.size());
  }
  absl::StrAppend(&output_, "\r\nConnection: ", keep_alive_ ? "keep-alive" : "close");
  for (const auto& [name, value] : response.headers) {
    absl::StrAppend(&output_, "\r\n", name, ": ", value);
  }
  const auto lacks = [&](const char* name) {
    return std::ranges::none_of(response.headers, [&](auto& one) { return one.first == name; });
  };
  if (response.status == 401 && lacks("WWW-Authenticate")) {
    output_ += "\r\nWWW-Authenticate: Basic realm=barnabas";
  }
  if (response.status == 405 && !options_.all_methods && lacks("Allow")) {
    output_ += options_.max_body_bytes > 0 ? "\r\nAllow: GET, HEAD, POST" : "\r\nAllow: GET, HEAD";
  }
  output_ += "\r\n\r\n";
  if (!head_ && response.status != 204 && response.status != 304) output_ += response.body;
  state_ = State::kWriting;
  limit(options_.write_limit, [this] { close(); });
  write();
  reported_bytes_ = 0;
  report_growth();
}

bool Connection::flush() {
  while (written_ < output_.size()) {
    const std::string_view rest = std::string_view(output_).substr(written_);
    const ssize_t sent = tls_ != nullptr
                             ? tls_->send(rest)
                             : ::send(socket_.get(), rest.data(), rest.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno == EINTR) continue;
    if (sent < 0) {
      if (errno != EAGAIN) close();
      return false;
    }
    written_ += static_cast<size_t>(sent);
  }
  output_.clear();
  output_.shrink_to_fit();
  written_ = 0;
  return true;
}

void Connection::write() {
  if (!flush()) return;
  if (has_unread_body_) return drain();
  if (!keep_alive_) return close();
  // From the loop, so that a client that pipelines cannot make this call itself without end.
  state_ = State::kAnswering;
  timer_.cancel();
  loop_.post([weak = weak_from_this()] {
    if (const auto self = weak.lock(); self != nullptr && self->state_ != State::kClosed) {
      self->next();
    }
  });
}

// Closing with unread input resets the connection, and a client that is still sending its body
// would never see the refusal. So the body is read and dropped, without decrypting it.
void Connection::drain() {
  if (tls_ != nullptr) std::exchange(tls_, nullptr)->shut_down();
  ::shutdown(socket_.get(), SHUT_WR);
  state_ = State::kReading;
  limit(kDrainLimit, [this] { close(); });
  read_later();
}

void Connection::limit(Duration time, absl::AnyInvocable<void()> then) {
  timer_.after(time, [self = weak_from_this(), then = std::move(then)]() mutable {
    if (const auto alive = self.lock()) then();
  });
}

void Connection::close() {
  if (std::exchange(state_, State::kClosed) == State::kClosed) return;
  timer_.cancel();
  if (watch_ != nullptr) loop_.unwatch(std::exchange(watch_, nullptr));
  if (tls_ != nullptr) tls_->shut_down();
  ::shutdown(socket_.get(), SHUT_WR);
  socket_.reset();
  loop_.post([self = shared_from_this()] { self->gone_(self.get()); });
}

}  // namespace barnabas::http
