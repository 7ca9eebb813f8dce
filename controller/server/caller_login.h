// Turns the `authorization` header of an admin call into its principal. If the controller's
// listener requires SASL, a caller needs the header or a certificate.

#pragma once

#include <functional>
#include <memory>

#include "common/executor.h"
#include "controller/rpc/admin_service.h"
#include "security/sasl/authenticator.h"

namespace barnabas::controller {

// How a listener without TLS treats logins.
enum class PlaintextLogins { kIgnored, kAccepted, kRequired };

// A shared_ptr must own it. Everything runs on `loop`.
class CallerLogin : public std::enable_shared_from_this<CallerLogin> {
 public:
  // Without an authenticator, every caller keeps the principal of its connection.
  CallerLogin(sasl::Authenticator* authenticator, Executor& loop, std::function<bool()> is_active,
              PlaintextLogins plaintext)
      : authenticator_(authenticator),
        loop_(loop),
        is_active_(std::move(is_active)),
        plaintext_(plaintext) {}

  // For GrpcTransport::Admit.
  void admit(Caller caller, absl::AnyInvocable<void(GrpcTransport::Admission)> done);
  // Responds to a caller that admit() refuses, or has refused. Otherwise runs `next`.
  AdminCall before(AdminCall next);

 private:
  proto::AdminAnswer refusal(const absl::Status& login, const proto::AdminRequest& request) const;

  sasl::Authenticator* const authenticator_;
  Executor& loop_;
  const std::function<bool()> is_active_;
  const PlaintextLogins plaintext_;
};

}  // namespace barnabas::controller
