#include "broker/registry/service/call.h"

#include "broker/config/registry_settings.h"
#include "broker/registry/service/permissions.h"

namespace barnabas::registry {

Outcome execute_as(const Caller& caller, const Guards& guards, Environment env,
                   Operation& operation) {
  const acl::Access access(guards.authorizer, caller.principal, caller.peer.host,
                           broker::kRegistryListener, operation.name);
  follow_alias(env.store, operation);
  if (const absl::Status allowed = authorize(access, caller.principal, operation); !allowed.ok()) {
    return failure(allowed);
  }
  if (!access.unrestricted()) {
    env.is_visible = [&access](const std::string& subject) {
      const Permission needed = permission_to_read(subject);
      return access.allows(needed.operation, needed.resource, needed.name);
    };
  }
  return execute(env, operation);
}

void audit_change(const Guards& guards, const Call& call, bool is_certain) {
  const Operation& operation = *call.operation;
  guards.audit.record(AuditKind::kChange,
                      {.principal = call.caller.principal.name,
                       .host = call.caller.peer.host,
                       .listener = broker::kRegistryListener,
                       .api = operation.name,
                       .is_privileged = operation.scope == Scope::kRegistry},
                      {{"subject", operation.subject},
                       {"permanent", operation.arguments.permanent ? "true" : "false", true},
                       {"outcome", is_certain ? "committed" : "unknown"},
                       {"response", call.outcome.response.body}});
}

}  // namespace barnabas::registry
