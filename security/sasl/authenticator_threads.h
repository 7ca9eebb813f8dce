// An Authenticator with real threads and real URLs, for the daemons.

#pragma once

#include <absl/status/status.h>

#include <atomic>
#include <deque>
#include <optional>

#include "common/net/event_loop.h"
#include "security/sasl/authenticator.h"

namespace barnabas::sasl {

class AuthenticatorThreads {
 public:
  ~AuthenticatorThreads() { stop(); }

  // Fails if a keytab or a JWKS file is not usable. A JWKS server that does not respond is tried
  // again later.
  absl::Status start(const ServerSettings& settings, AuditLog& audit, int check_threads = 1);
  // Call it before the loops that get results are destroyed. Pending checks never complete.
  void stop();
  // nullptr before start().
  Authenticator* authenticator() { return authenticator_.has_value() ? &*authenticator_ : nullptr; }

 private:
  std::atomic<bool> stopping_{false};
  std::deque<LoopThread> checks_;
  std::optional<LoopThread> fetches_;  // only with a JWKS
  std::optional<Authenticator> authenticator_;
};

}  // namespace barnabas::sasl
