// One connection to the HTTP server. See server.h for its states. Lives on the server's loop.

#pragma once

#include <memory>
#include <optional>
#include <string>

#include "common/http/request_parser.h"
#include "common/http/server.h"
#include "common/net/socket_address.h"
#include "common/timer.h"
#include "common/tls/session.h"

namespace barnabas::http {

class Connection final : public std::enable_shared_from_this<Connection>, EventLoop::Watcher {
 public:
  using Gone = absl::AnyInvocable<void(Connection*)>;

  // `handler` must outlive the connection; `gone` is called once, last. `grew` is called when
  // held_bytes() has grown much, and may close the connection.
  Connection(Fd socket, std::shared_ptr<EventLoop> loop, const Options& options,
             Server::Handler& handler, Gone gone, Task grew);
  ~Connection();

  void start();
  void answer(uint64_t serial, Response response);
  void close();

  const std::string& host() const { return peer_.host; }
  bool is_closed() const { return state_ == State::kClosed; }
  size_t held_bytes() const;
  // When it began to wait for its present request.
  Instant active_at() const { return active_at_; }

 private:
  enum class State { kReading, kAnswering, kWriting, kClosed };

  void ready(uint32_t events) override;
  bool finish_handshake();  // true: requests can be read
  void read();
  void read_later();
  void parse();
  void dispatch();
  void refuse(const Response& response);
  Response as_error_page(const Response& error) const;
  void send(const Response& response);
  bool flush();  // true: all output is written
  void write();
  void drain();
  void next();
  void report_growth();
  void limit(Duration time, absl::AnyInvocable<void()> then);

  Fd socket_;
  const Endpoint peer_;
  Instant active_at_;
  const std::shared_ptr<EventLoop> shared_loop_;
  EventLoop& loop_;
  const Options& options_;
  Server::Handler& handler_;
  Gone gone_;
  Task grew_;
  size_t reported_bytes_ = 0;
  EventLoop::Watch* watch_ = nullptr;
  Timer timer_{loop_};
  std::unique_ptr<tls::Session> tls_;  // nullptr: plaintext
  bool in_handshake_ = false;

  State state_ = State::kReading;
  std::optional<RequestParser> parser_;
  std::string input_;  // what the parser has not taken
  std::string output_;
  size_t written_ = 0;
  uint64_t serial_ = 0;  // of the present request
  bool begun_ = false;   // the first byte of a request is there
  bool read_posted_ = false;
  bool has_hung_up_ = false;
  bool is_drained_ = false;  // the socket has nothing to read before its next event
  bool keep_alive_ = false;
  bool head_ = false;
  bool has_unread_body_ = false;  // of a refused request
};

}  // namespace barnabas::http
