#include "controller/server/caller_login.h"

#include <memory>
#include <utility>

#include "controller/decide/decided.h"

namespace barnabas::controller {
namespace {

using LoginAnswered = absl::AnyInvocable<void(proto::AdminAnswer)>;

proto::AdminAnswer refused_login(ErrorCode code, absl::string_view message) {
  proto::AdminAnswer answer;
  set_error(answer.mutable_error(), code, std::string(message));
  if (code == ErrorCode::kNotController) answer.mutable_leader()->set_id(-1);
  return answer;
}

struct CallerLogin : std::enable_shared_from_this<CallerLogin> {
  CallerLogin(sasl::Authenticator& checker, Executor& on, std::function<bool()> active,
              PlaintextLogins without_tls, AdminCall then)
      : authenticator(checker),
        loop(on),
        is_active(std::move(active)),
        plaintext(without_tls),
        next(std::move(then)) {}

  void call(Caller caller, proto::AdminRequest request, LoginAnswered answered) {
    const bool is_encrypted = caller.tls;
    caller.tls |= plaintext == PlaintextLogins::kRequired ||
                  (plaintext == PlaintextLogins::kAccepted && !caller.authorization.empty());
    if (!sasl::Authenticator::has_credentials(caller)) {
      if (authenticator.settings().listeners.empty() || !caller.tls ||
          caller.principal.name != kAnonymousPrincipal) {
        return next(caller, std::move(request), std::move(answered));
      }
      authenticator.report_failure(sasl::LoginKind::kNone, "",
                                   {.host = caller.peer.host, .api = "gRPC"},
                                   "no authorization header and no client certificate");
      return answered(refused_login(
          ErrorCode::kSaslAuthenticationFailed,
          is_encrypted
              ? "Authentication failed: this controller requires a password, a token or a "
                "certificate"
              : "Authentication failed: this controller requires a password. Without TLS, "
                "barnabas sends one only with controller.security.protocol=SASL_PLAINTEXT and "
                "sasl.mechanism=PLAIN"));
    }
    authenticator.identify(
        caller, "gRPC",
        [self = shared_from_this(), peer = caller.peer, request = std::move(request),
         answered = std::move(answered)](absl::StatusOr<Principal> principal) mutable {
          self->loop.post([self, peer, principal = std::move(principal),
                           request = std::move(request), answered = std::move(answered)]() mutable {
            self->identified(principal, peer, std::move(request), std::move(answered));
          });
        });
  }

  void identified(const absl::StatusOr<Principal>& principal, const Endpoint& peer,
                  proto::AdminRequest request, LoginAnswered answered) const {
    if (principal.ok()) {
      return next({.principal = *principal, .peer = peer, .tls = true}, std::move(request),
                  std::move(answered));
    }
    const absl::string_view message = principal.status().message();
    // A standby's credentials may be out of date, so the client should ask the active controller.
    if (!is_active() && !request.has_describe_quorum()) {
      return answered(refused_login(ErrorCode::kNotController, "This controller is not active."));
    }
    answered(refused_login(absl::IsUnavailable(principal.status())
                               ? ErrorCode::kThrottlingQuotaExceeded
                               : ErrorCode::kSaslAuthenticationFailed,
                           message));
  }

  sasl::Authenticator& authenticator;
  Executor& loop;
  const std::function<bool()> is_active;
  const PlaintextLogins plaintext;
  const AdminCall next;
};

}  // namespace

AdminCall with_caller_login(sasl::Authenticator& authenticator, Executor& loop,
                            std::function<bool()> is_active, PlaintextLogins plaintext,
                            AdminCall next) {
  return [login = std::make_shared<CallerLogin>(authenticator, loop, std::move(is_active),
                                                plaintext, std::move(next))](
             const Caller& caller, proto::AdminRequest request, LoginAnswered answered) {
    login->call(caller, std::move(request), std::move(answered));
  };
}

}  // namespace barnabas::controller
