// A blocking TCP socket with a time limit on each step. Reports exactly how a step failed.

#pragma once

#include <chrono>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/net/socket_address.h"
#include "common/transport.h"

namespace barnabas::tls {
class Context;
class Session;
}  // namespace barnabas::tls

namespace barnabas::client {

enum class Reach {
  kOk,
  kRefused,      // the machine answers: no process listens on that port
  kTimedOut,     // silence
  kUnreachable,  // no route
  kClosed,       // the other end hung up instead of answering
  kNotKafka,     // bytes came that are no Kafka frame: see first_bytes()
  kFailed,       // anything else: see error()
};

struct LookUp {
  std::vector<SocketAddress> addresses;
  std::string error;  // why there are none
};
LookUp look_up(const Endpoint& endpoint);

class Wire {
 public:
  using Time = std::chrono::milliseconds;

  Wire();
  ~Wire();

  Reach connect(const SocketAddress& to, Time limit);
  // After connect(). All later bytes are encrypted. On failure see tls_error().
  Reach start_tls(std::shared_ptr<const tls::Context> context, const std::string& host, Time limit);
  Reach send(std::string_view bytes, Time limit);
  // The next frame, without its length. A length above `max_size` is kNotKafka.
  Reach receive_frame(std::string& frame, size_t max_size, Time limit);
  // Whatever comes first, as it is.
  Reach receive_some(std::string& bytes, Time limit);

  // The system's error message; empty after a timeout or an orderly close.
  const std::string& error() const { return error_; }
  const std::string& first_bytes() const { return first_bytes_; }
  const tls::Session* tls() const { return tls_.get(); }  // nullptr: plaintext
  Endpoint local() const { return local_address(socket_.get()).endpoint(); }

 private:
  Reach wait(short events, std::chrono::steady_clock::time_point deadline);
  ssize_t receive(std::span<char> into);  // like recv()
  Reach failed(int error_number);
  Reach read_exactly(std::string& into, size_t size, std::chrono::steady_clock::time_point until);

  Fd socket_;
  std::unique_ptr<tls::Session> tls_;
  std::string error_;
  std::string first_bytes_;
};

}  // namespace barnabas::client
