#include "broker/registry/service/permissions.h"

#include "broker/registry/decide/errors.h"
#include "broker/registry/state/names.h"

namespace barnabas::registry {
namespace {

using Acl = acl::Operation;

Permission on_subject(Acl operation, std::string_view subject) {
  for (const std::string_view suffix : {"-key", "-value"}) {
    if (!subject.ends_with(suffix)) continue;
    subject.remove_suffix(suffix.size());
    break;
  }
  return {operation, acl::Resource::kTopic, subject};
}

Permission on_cluster(Acl operation) {
  return {operation, acl::Resource::kCluster, acl::kClusterName};
}

}  // namespace

Permission permission_to_read(std::string_view subject) {
  return on_subject(Acl::kDescribe, subject);
}

std::optional<Permission> permission_of(const Operation& operation) {
  if (operation.scope == Scope::kVisibleSubjects) return std::nullopt;
  const bool is_wide = operation.scope == Scope::kRegistry;
  switch (operation.access) {
    case Access::kRead:
      return is_wide ? on_cluster(Acl::kDescribe) : permission_to_read(operation.subject);
    case Access::kReadSettings:
      // A subject shows the settings that it inherits anyway.
      return is_wide ? std::nullopt : std::optional(permission_to_read(operation.subject));
    case Access::kWrite:
      return is_wide ? on_cluster(Acl::kAlter) : on_subject(Acl::kWrite, operation.subject);
    case Access::kDelete:
      return is_wide ? on_cluster(Acl::kAlter) : on_subject(Acl::kDelete, operation.subject);
    case Access::kChangeSettings:
      break;
  }
  // An import chooses ids, and one high id would use up those of all subjects.
  return is_wide || operation.arguments.mode == Mode::kImport
             ? on_cluster(Acl::kAlterConfigs)
             : on_subject(Acl::kAlterConfigs, operation.subject);
}

absl::Status authorize(const acl::Access& access, const Principal& principal,
                       const Operation& operation) {
  if (!access.ready()) return refuse(Error::kUnavailable, "The ACLs have not loaded yet");
  const std::optional<Permission> needed = permission_of(operation);
  if (!needed.has_value() || access.check(needed->operation, needed->resource, needed->name)) {
    return absl::OkStatus();
  }
  return refuse(Error::kForbidden,
                acl::denial_message(principal.name, needed->operation, needed->resource),
                needed->resource == acl::Resource::kTopic
                    ? " The subject follows the ACLs of topic " + quote(needed->name) + "."
                    : "");
}

}  // namespace barnabas::registry
