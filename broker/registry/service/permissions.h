// The ACLs that the registry's operations need. The subjects `T-key` and `T-value` follow the topic
// T. Any other subject follows a topic with the subject's whole name, which need not exist.

#pragma once

#include <absl/status/status.h>

#include <optional>
#include <string_view>

#include "broker/registry/rest/operation.h"
#include "security/acl/authorizer.h"

namespace barnabas::registry {

struct Permission {
  acl::Operation operation;
  acl::Resource resource;
  std::string_view name;

  bool operator==(const Permission&) const = default;
};

Permission permission_to_read(std::string_view subject);
// Borrows from `operation`. nullopt: none, but its response has only what the caller may read.
std::optional<Permission> permission_of(const Operation& operation);

// A denial goes to the audit log.
absl::Status authorize(const acl::Access& access, const Principal& principal,
                       const Operation& operation);

}  // namespace barnabas::registry
