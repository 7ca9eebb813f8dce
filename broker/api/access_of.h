// Connects a Kafka request with the authorizer and the audit log.

#pragma once

#include <initializer_list>
#include <string_view>

#include "broker/api/request.h"
#include "broker/api/services.h"
#include "security/acl/authorizer.h"

namespace barnabas::api {

// The result borrows from `connection` and `api`.
inline acl::Access access_of(const Services& services, const ConnectionFacts& connection,
                             std::string_view api) {
  return {services.authorizer, connection.principal, connection.peer.host, connection.listener,
          api};
}

// Like Kafka, reports no operations on the cluster to a principal that may not describe it.
inline int32_t cluster_operations(const acl::Access& access) {
  const bool may = access.allows(acl::Operation::kDescribe, acl::Resource::kCluster);
  return may ? access.operations(acl::Resource::kCluster) : 0;
}

// For changes that a broker makes itself. The active controller records the forwarded ones.
inline void audit_change(const Services& services, const ConnectionFacts& connection,
                         std::string_view api, std::initializer_list<AuditField> fields) {
  const bool is_privileged =
      access_of(services, connection, "").allows(acl::Operation::kAlter, acl::Resource::kCluster);
  services.audit->record(
      AuditKind::kChange,
      {connection.principal.name, connection.peer.host, connection.listener, api, is_privileged},
      fields);
}

}  // namespace barnabas::api
