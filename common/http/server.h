// A small HTTP/1.1 server. It has its own thread and event loop, so that it responds even while
// the rest of the process hangs. router.h chooses a handler by path and method.
//
//   reading --whole request--> answering --respond()--> writing --keep-alive--> reading ...
//      \__________ over a limit, or malformed: an error is written __________/   -> closed
//
// Everything is bounded: connections, the bytes of a header and of a body, the time for each step.
// A body is read in full before the handler runs. `Expect: 100-continue` gets its interim response
// once the header is accepted.

#pragma once

#include <absl/functional/any_invocable.h>
#include <absl/status/statusor.h>

#include <memory>
#include <string>

#include "common/http/request.h"
#include "common/net/event_loop.h"
#include "common/transport.h"

namespace barnabas::tls {
class Context;
}

namespace barnabas::http {

struct Options {
  size_t max_connections = 64;  // then the address with the most loses its longest idle one
  // Below 64 KiB, Beast's limit for one field. Chunk extensions and trailers get as much again.
  size_t max_header_bytes = 8 * 1024;
  Duration read_limit = std::chrono::seconds(5);   // from a request's first byte to its last
  Duration idle_limit = std::chrono::seconds(75);  // between requests; before the first: read_limit
  Duration answer_limit = std::chrono::seconds(10);  // then 503
  Duration write_limit = std::chrono::seconds(10);
  std::shared_ptr<tls::Context> tls = nullptr;  // for HTTPS; read_limit covers the handshake
  size_t max_body_bytes = 0;                    // after chunked decoding; 0: a body is refused
  std::string name = "the port for metrics and health";  // for the log
  // false: only GET, HEAD and, if bodies are allowed, POST reach the handler, and only POST may
  // have a body. true: every method does, and may have one.
  bool all_methods = false;
  bool chunked_bodies = false;  // false: a body without Content-Length gets 411
  // Of the bodies being read and the responses being written. Beyond it, the connection that holds
  // the most is closed.
  size_t max_held_bytes = SIZE_MAX;
  // Turns the server's own plain-text errors into those of the API.
  Response (*error_page)(int status, std::string_view message) = nullptr;
};

class Connection;

// Responds to one request, once, from any thread. If it is dropped unused, the response is 500.
class Respond {
 public:
  Respond(std::shared_ptr<EventLoop> loop, std::weak_ptr<Connection> connection, uint64_t serial)
      : loop_(std::move(loop)), connection_(std::move(connection)), serial_(serial) {}
  Respond(Respond&&) = default;
  Respond& operator=(Respond&&) = delete;
  ~Respond();
  void operator()(Response response);

 private:
  std::shared_ptr<EventLoop> loop_;  // nullptr: it has responded
  std::weak_ptr<Connection> connection_;
  uint64_t serial_;
};

class Server {
 public:
  // Called on the server's loop. A Respond may outlive the server.
  using Handler = absl::AnyInvocable<void(const Request&, Respond)>;

  static absl::StatusOr<std::unique_ptr<Server>> start(const Endpoint& at, const Options& options,
                                                       Handler handler);
  // Joins the thread; connections are closed.
  virtual ~Server() = default;
  virtual Endpoint endpoint() const = 0;  // with the real port where 0 was asked
  // Takes tasks until the server is gone, and drops them afterwards.
  virtual std::shared_ptr<EventLoop> loop() = 0;
};

}  // namespace barnabas::http
