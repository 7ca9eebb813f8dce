#include "broker/network/sasl_gate.h"

#include <absl/strings/str_cat.h>

#include <utility>

#include "broker/api/table.h"
#include "common/net/login_queue.h"
#include "kafka/errors.h"
#include "kafka/messages/sasl_authenticate.h"
#include "kafka/messages/sasl_handshake.h"
#include "security/sasl/mechanism.h"
#include "security/sasl/text.h"

namespace barnabas::network {
namespace {

// A client asks again in an older version if the broker does not know the first (KIP-511).
constexpr int kMaxVersionRequestsBeforeLogin = 4;
// Named limit: further steps share one deadline, so that no exchange lasts forever.
constexpr int kMaxTimedLoginSteps = 12;

int16_t error_code_of(const sasl::Step& step) {
  if (step.kind != sasl::Step::Kind::kFailed) return 0;
  switch (step.error) {
    case sasl::Step::Error::kUnsupportedMechanism:
      return static_cast<int16_t>(kafka::ErrorCode::kUnsupportedSaslMechanism);
    case sasl::Step::Error::kIllegalState:
      return static_cast<int16_t>(kafka::ErrorCode::kIllegalSaslState);
    case sasl::Step::Error::kAuthenticationFailed:
      break;
  }
  return static_cast<int16_t>(kafka::ErrorCode::kSaslAuthenticationFailed);
}

}  // namespace

std::shared_ptr<SaslGate> SaslGate::make(sasl::Authenticator* authenticator,
                                         api::ConnectionFacts& facts, Link& link,
                                         api::ResponseSink& connection, Task resume) {
  if (authenticator == nullptr) return nullptr;
  const auto& listeners = authenticator->settings().listeners;
  const auto found = listeners.find(facts.listener);
  if (found == listeners.end()) return nullptr;
  return std::make_shared<SaslGate>(*authenticator, found->second, facts, link, connection,
                                    std::move(resume));
}

SaslGate::SaslGate(sasl::Authenticator& authenticator, const sasl::ListenerSettings& settings,
                   api::ConnectionFacts& facts, Link& link, api::ResponseSink& connection,
                   Task resume)
    : authenticator_(authenticator),
      settings_(settings),
      facts_(facts),
      link_(link),
      connection_(connection),
      resume_(std::move(resume)),
      session_(authenticator.begin_session(settings)) {
  if (facts_.principal.node.has_value()) return;
  link_.limit_frames(authenticator_.settings().max_request_bytes);
  start_deadline();
}

void SaslGate::start_deadline() {
  // A re-authentication may wait behind a long poll, and the idle timeout limits it.
  if (timer_.pending() || session_.logins() > 0) return;
  timer_.after(authenticator_.settings().login_timeout, [this] { deadline_passed(); });
}

void SaslGate::stop_deadline() {
  if (!timer_.pending() || stopped_deadlines_ == kMaxTimedLoginSteps) return;
  ++stopped_deadlines_;
  timer_.cancel();
}

void SaslGate::deadline_passed() {
  if (const auto* queued = dynamic_cast<const QueuedLogin*>(&link_)) {
    const Instant due = queued->read_since() + authenticator_.settings().login_timeout;
    if (due > facts_.loop->now()) return timer_.at(due, [this] { deadline_passed(); });
  }
  authenticator_.metrics().count_drop(sasl::Drop::kLoginTimeout);
  connection_.close_because("it did not log in within sasl.server.login.timeout.ms");
}

bool SaslGate::admit_slowly(const api::Request& request, api::Responder& responder) {
  if (served_as_node_) return true;
  if (waiting_) {
    refuse_request(request);
  } else if (request.api_key == kHandshakeKey) {
    handshake(request, responder);
  } else if (request.api_key == kAuthenticateKey) {
    authenticate(request, responder);
  } else if (session_.is_new() && request.api_key == api::kApiVersionsKey &&
             ++version_requests_ <= kMaxVersionRequestsBeforeLogin) {
    if (timer_.pending()) {
      stop_deadline();
      start_deadline();
    }
    return true;
  } else if (session_.is_new() && facts_.principal.node.has_value()) {
    served_as_node_ = true;
    return true;
  } else {
    refuse_request(request);
  }
  return false;
}

void SaslGate::refuse_request(const api::Request& request) {
  if (session_.is_logged_in()) {
    authenticator_.metrics().count_drop(sasl::Drop::kSessionExpired);
    return connection_.close_because(
        absl::StrCat("the SASL session of user ", sasl::quote_peer_text(session_.user()),
                     grant_.is_withdrawn()
                         ? " has ended: the user was deleted, its delegation token has ended, or "
                           "its token's key was withdrawn"
                         : " expired, and the client did not re-authenticate"));
  }
  const char* const name = api::find_api(request.api_key)->name;
  const std::string reason =
      session_.is_new() ? absl::StrCat("it sent ", name,
                                       " without logging in. Usual cause: the client's "
                                       "security.protocol is not SASL_SSL or SASL_PLAINTEXT")
                        : absl::StrCat("it sent ", name, " during a SASL login");
  report_failure(name, reason);
  connection_.close_because(reason);
}

void SaslGate::handshake(const api::Request& request, api::Responder& responder) {
  kafka::SaslHandshakeRequest message;
  if (!api::decode(request, message, responder)) return;
  // Raw frames could not be told from the responses that are still to be sent.
  if (request.version == 0 && session_.logins() > 0) {
    return responder.close("re-authentication needs version 1 of SaslHandshake");
  }
  responder_ = responder;
  is_handshake_ = true;
  received_ = request.received;
  raw_ = request.version == 0;
  handle_step(session_.handshake(message.mechanism));
}

void SaslGate::authenticate(const api::Request& request, api::Responder& responder) {
  kafka::SaslAuthenticateRequest message;
  if (!api::decode(request, message, responder)) return;
  responder_ = responder;
  is_handshake_ = false;
  received_ = request.received;
  handle_step(session_.receive(message.auth_bytes, received_));
}

void SaslGate::raw_frame(std::string_view message) {
  if (waiting_) return connection_.close_because("it sent a frame during a SASL login");
  received_ = facts_.loop->now();
  is_handshake_ = false;
  handle_step(session_.receive(message, received_));
}

void SaslGate::handle_step(sasl::Step step) {
  stop_deadline();
  switch (step.kind) {
    case sasl::Step::Kind::kReply:
      start_deadline();
      return respond(step);
    case sasl::Step::Kind::kLoggedIn:
      logged_in();
      return respond(step);
    case sasl::Step::Kind::kFailed:
      return fail(std::move(step));
    case sasl::Step::Kind::kCheck:
      break;
  }
  waiting_ = true;
  auto done = [self = weak_from_this(), loop = facts_.loop](sasl::Verdict verdict) {
    loop->post([self, verdict = std::move(verdict)] {
      if (const auto gate = self.lock()) gate->checked(verdict);
    });
  };
  if (step.check) return authenticator_.check(facts_.peer.host, std::move(step.check), done);
  authenticator_.check(settings_, facts_.peer.host, std::move(step.secret), done);
}

void SaslGate::checked(const sasl::Verdict& verdict) {
  if (verdict.kind == sasl::Verdict::Kind::kUnavailable) {
    // Clients give up after an error code, but retry after a closed connection.
    authenticator_.metrics().count_drop(sasl::Drop::kUnavailable);
    return connection_.close_because("its login cannot be checked now: " + verdict.reason);
  }
  waiting_ = false;
  grant_ = verdict.grant;
  handle_step(session_.checked(verdict, facts_.loop->now()));
  if (!waiting_) resume_();
}

void SaslGate::logged_in() {
  timer_.cancel();
  raw_ = false;
  if (session_.has_delegation_token()) {
    facts_.has_delegation_token = true;
  } else if (sasl::hash_of(*session_.mechanism()).has_value()) {
    grant_ = authenticator_.grant_of(session_.user());
  }
  authenticator_.metrics().count_success(sasl::login_kind(session_.mechanism()));
  if (session_.logins() > 1) return authenticator_.metrics().count_reauthentication();
  facts_.principal = {.name = "User:" + session_.user(), .node = std::nullopt};
  facts_.throttle = nullptr;  // quotas depend on the user
  link_.limit_frames(SIZE_MAX);
}

// The delay runs from the arrival of the message, so that it hides how long the check took.
void SaslGate::fail(sasl::Step step) {
  waiting_ = true;
  report_failure(is_handshake_ ? "SaslHandshake" : "SaslAuthenticate", step.reason);
  const Instant when = received_ + authenticator_.settings().failure_delay;
  timer_.at(when, [this, step = std::move(step)] {
    if (responder_.has_value()) respond(step);
    const std::string& user = session_.user();
    connection_.close_because(absl::StrCat(
        "the SASL login", user.empty() ? "" : " of user " + sasl::quote_peer_text(user),
        " failed: ", step.reason));
  });
}

void SaslGate::report_failure(std::string_view api, std::string_view reason) {
  authenticator_.report_failure(sasl::login_kind(session_.mechanism()), session_.user(),
                                {.host = facts_.peer.host, .listener = facts_.listener, .api = api},
                                reason);
}

void SaslGate::respond(const sasl::Step& step) {
  std::optional<api::Responder> responder = std::exchange(responder_, std::nullopt);
  const int16_t error = error_code_of(step);
  if (!responder.has_value()) {
    link_.send({Buffer::own(step.reply)});
  } else if (is_handshake_) {
    kafka::SaslHandshakeResponse response;
    response.error_code = error;
    for (sasl::Mechanism mechanism : settings_.mechanisms) {
      response.mechanisms.emplace_back(sasl::name_of(mechanism));
    }
    responder->send(response, error);
  } else {
    kafka::SaslAuthenticateResponse response;
    response.error_code = error;
    response.error_message.reset();
    if (error != 0) response.error_message = step.reply;
    if (error == 0) response.auth_bytes = step.reply;
    response.session_lifetime_ms = step.lifetime / std::chrono::milliseconds(1);
    responder->send(response, error);
  }
}

}  // namespace barnabas::network
