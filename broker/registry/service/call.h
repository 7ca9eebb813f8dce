// One request of the REST API, from its arrival to its response.

#pragma once

#include <absl/functional/any_invocable.h>

#include <memory>
#include <optional>
#include <string>

#include "broker/registry/log/replayer.h"
#include "broker/registry/rest/operation.h"
#include "common/audit_log.h"
#include "common/caller.h"

namespace barnabas::acl {
class Authorizer;
}

namespace barnabas::registry {

using Respond = absl::AnyInvocable<void(http::Response)>;

struct Call {
  Caller caller;
  std::string user;  // for fairness and limits
  Instant deadline;
  Respond respond;
  std::optional<Operation> operation = {};
  std::string subject = {};  // as it was sent, before an alias

  // Of the last execution.
  std::optional<Position> decided_at = {};
  Outcome outcome = {};
};
using CallPtr = std::shared_ptr<Call>;

struct Guards {
  acl::Authorizer* authorizer;  // may be null
  AuditLog& audit;
};

// Follows the operation's alias, authorizes it and executes it. `env` gets its `is_visible`.
Outcome execute_as(const Caller& caller, const Guards& guards, Environment env,
                   Operation& operation);

// Writes a change to the audit log. `is_certain`: it is committed, and not only sent.
void audit_change(const Guards& guards, const Call& call, bool is_certain);

}  // namespace barnabas::registry
