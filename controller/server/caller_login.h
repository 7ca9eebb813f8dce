// Turns the `authorization` header of an admin call into its principal.

#pragma once

#include <functional>

#include "common/executor.h"
#include "common/sasl/authenticator.h"
#include "controller/rpc/admin_service.h"

namespace barnabas::controller {

// Of a listener without TLS.
enum class PlaintextLogins { kIgnored, kAccepted, kRequired };

// Returns a call that authenticates the caller and then runs `next` on `loop`. If the controller's
// listener requires SASL, a caller needs the header or a certificate.
AdminCall with_caller_login(sasl::Authenticator& authenticator, Executor& loop,
                            std::function<bool()> is_active, PlaintextLogins plaintext,
                            AdminCall next);

}  // namespace barnabas::controller
