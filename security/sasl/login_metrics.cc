#include "security/sasl/login_metrics.h"

#include "security/sasl/mechanism.h"

namespace barnabas::sasl {

static_assert(static_cast<int>(LoginKind::kGssapi) == static_cast<int>(Mechanism::kGssapi));

const char* name_of(LoginKind kind) {
  if (kind == LoginKind::kHeader) return "header";
  return kind == LoginKind::kNone ? "none" : name_of(static_cast<Mechanism>(kind));
}

void LoginMetrics::collect(Exposition& into) const {
  for (size_t i = 0; i < kKinds; ++i) {
    const auto kind = static_cast<LoginKind>(i);
    const Labels labels = {{"mechanism", name_of(kind)}};
    if (kind != LoginKind::kNone) {
      into.counter("barnabas_logins_total",
                   "Successful logins. The mechanism `header` is a gRPC or HTTP call",
                   successes_[i], labels);
    }
    into.counter("barnabas_login_failures_total",
                 "Failed logins. The mechanism `none` is a client that chose no enabled mechanism",
                 failures_[i], labels);
  }
  into.counter("barnabas_reauthentications_total", "Successful logins that renewed a session",
               reauthentications_);
  constexpr const char* kDropNames[kDrops] = {"login_timeout", "session_expired", "unavailable"};
  for (size_t i = 0; i < kDrops; ++i) {
    into.counter("barnabas_login_drops_total",
                 "Clients dropped because a login took too long, a session expired, or a login "
                 "could not be checked",
                 drops_[i], {{"reason", kDropNames[i]}});
  }
}

}  // namespace barnabas::sasl
