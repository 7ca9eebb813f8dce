#include "controller/server/caller_login.h"

#include <utility>

#include "controller/decide/rules/decided.h"

namespace barnabas::controller {

void CallerLogin::admit(Caller caller, absl::AnyInvocable<void(GrpcTransport::Admission)> done) {
  if (authenticator_ == nullptr || !caller.login.ok()) return done({std::move(caller)});
  const bool is_encrypted = caller.tls;
  caller.tls |= plaintext_ == PlaintextLogins::kRequired ||
                (plaintext_ == PlaintextLogins::kAccepted && !caller.authorization.empty());
  if (!sasl::Authenticator::has_credentials(caller)) {
    if (authenticator_->settings().listeners.empty() || !caller.tls ||
        caller.principal.name != kAnonymousPrincipal || caller.is_verified) {
      return done({std::move(caller)});
    }
    authenticator_->report_failure(sasl::LoginKind::kNone, "",
                                   {.host = caller.peer.host, .api = "gRPC"},
                                   "no authorization header and no client certificate");
    caller.login = absl::FailedPreconditionError(
        is_encrypted
            ? "Authentication failed: this controller requires a password, a token or a "
              "certificate"
            : "Authentication failed: this controller requires a password. Without TLS, "
              "barnabas sends one only with controller.security.protocol=SASL_PLAINTEXT and "
              "sasl.mechanism=PLAIN");
    return done({std::move(caller), /*is_known=*/false, /*reads_request=*/false});
  }
  authenticator_->identify(
      caller, "gRPC",
      [self = shared_from_this(), peer = caller.peer,
       done = std::move(done)](const absl::StatusOr<Principal>& principal) mutable {
        Caller checked{.principal = principal.value_or(Principal()),
                       .peer = peer,
                       .tls = true,
                       .login = principal.status(),
                       .is_verified = principal.ok()};
        self->loop_.post([self, checked = std::move(checked), done = std::move(done)]() mutable {
          const bool is_known = checked.login.ok();
          // A standby's refusal depends on the request.
          done({std::move(checked), is_known, /*reads_request=*/is_known || !self->is_active_()});
        });
      });
}

AdminCall CallerLogin::before(AdminCall next) {
  return [self = shared_from_this(), next = std::make_shared<AdminCall>(std::move(next))](
             const Caller& caller, proto::AdminRequest request,
             absl::AnyInvocable<void(proto::AdminAnswer)> answered) {
    self->admit(caller, [self, next, request = std::move(request), answered = std::move(answered)](
                            const GrpcTransport::Admission& admission) mutable {
      const absl::Status& login = admission.caller.login;
      if (!login.ok()) return answered(self->refusal(login, request));
      (*next)(admission.caller, std::move(request), std::move(answered));
    });
  };
}

proto::AdminAnswer CallerLogin::refusal(const absl::Status& login,
                                        const proto::AdminRequest& request) const {
  proto::AdminAnswer answer;
  const bool had_credentials = !absl::IsFailedPrecondition(login);
  // A standby's credentials may be out of date, so the client should ask the active controller.
  if (had_credentials && !is_active_() && !request.has_describe_quorum()) {
    set_error(answer.mutable_error(), ErrorCode::kNotController, "This controller is not active.");
    answer.mutable_leader()->set_id(-1);
    return answer;
  }
  set_error(answer.mutable_error(),
            absl::IsUnavailable(login) ? ErrorCode::kThrottlingQuotaExceeded
                                       : ErrorCode::kSaslAuthenticationFailed,
            std::string(login.message()));
  return answer;
}

}  // namespace barnabas::controller
