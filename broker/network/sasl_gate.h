// Stands between a connection of a SASL listener and the request handlers. It serves the SASL
// requests, sets the connection's principal, and lets no other request pass without a valid
// session.
//
// Until the first login, frames are small, and each request has a deadline, which starts when the
// broker is ready to read it. The connection is not read while a secret is being checked or a
// failure waits for its delay. Lives on the connection's loop.

#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "broker/api/request.h"
#include "common/timer.h"
#include "security/sasl/authenticator.h"

namespace barnabas::network {

class SaslGate : public std::enable_shared_from_this<SaslGate> {
 public:
  // nullptr if the connection's listener does not use SASL. The arguments must outlive the gate.
  // `resume` is called when is_waiting() has become false.
  static std::shared_ptr<SaslGate> make(sasl::Authenticator* authenticator,
                                        api::ConnectionFacts& facts, Link& link,
                                        api::ResponseSink& connection, Task resume);
  SaslGate(sasl::Authenticator& authenticator, const sasl::ListenerSettings& settings,
           api::ConnectionFacts& facts, Link& link, api::ResponseSink& connection, Task resume);
  SaslGate(const SaslGate&) = delete;
  SaslGate& operator=(const SaslGate&) = delete;

  // False: the gate has taken the request, or has closed the connection.
  bool admit(const api::Request& request, api::Responder& responder) {
    const bool is_sasl = request.api_key == kHandshakeKey || request.api_key == kAuthenticateKey;
    if (!is_sasl && session_.is_logged_in() && !session_.is_expired(request.received) &&
        !grant_.is_withdrawn()) {
      return true;
    }
    return admit_slowly(request, responder);
  }
  // After version 0 of SaslHandshake, frames hold SASL messages without a request header.
  bool expects_raw_frame() const { return raw_; }
  void raw_frame(std::string_view message);
  bool is_waiting() const { return waiting_; }

 private:
  static constexpr int16_t kHandshakeKey = 17;
  static constexpr int16_t kAuthenticateKey = 36;

  bool admit_slowly(const api::Request& request, api::Responder& responder);
  void handshake(const api::Request& request, api::Responder& responder);
  void authenticate(const api::Request& request, api::Responder& responder);
  void refuse_request(const api::Request& request);

  void handle_step(sasl::Step step);
  void checked(const sasl::Verdict& verdict);
  void logged_in();
  void fail(sasl::Step step);
  void respond(const sasl::Step& step);
  void report_failure(std::string_view api, std::string_view reason);
  void start_deadline();
  void stop_deadline();
  void deadline_passed();

  sasl::Authenticator& authenticator_;
  const sasl::ListenerSettings& settings_;
  api::ConnectionFacts& facts_;
  Link& link_;
  api::ResponseSink& connection_;
  Task resume_;
  sasl::ServerSession session_;
  sasl::Grant grant_;

  // The SASL message that is being served. A raw frame has no responder.
  std::optional<api::Responder> responder_;
  bool is_handshake_ = false;
  Instant received_{};

  bool raw_ = false;
  bool waiting_ = false;
  bool served_as_node_ = false;  // another broker, identified by its certificate
  int version_requests_ = 0;
  int stopped_deadlines_ = 0;
  Timer timer_{*facts_.loop};  // the login's deadline, or the delay of its failure
};

}  // namespace barnabas::network
