// The permissions that each Kafka API needs. They are those of Apache Kafka.
//
// With an authorizer, every request passes its API's guard before it reaches the handler. The guard
// refuses the request, or removes the entries that the caller may not use and adds their errors to
// the handler's response. So a handler never sees a denied name, and its response cannot reveal
// whether that resource exists. An API without a row is refused.

#pragma once

#include <array>

#include "broker/api/table.h"
#include "kafka/api_table.h"
#include "security/acl/acl.h"

namespace barnabas::api {

struct Permission {
  acl::Operation operation = acl::Operation::kUnknown;
  acl::Resource resource = acl::Resource::kUnknown;  // kUnknown: no permission
};

class GuardedCall;
using Guard = void(GuardedCall&);

struct ApiPermissions {
  kafka::ApiKey key;
  // nullptr: the API needs no permission, or its handler checks `needs` itself.
  Guard* guard = nullptr;
  // The operation that is needed on each resource of that type that the request names.
  std::array<Permission, 3> needs = {};
  // An operation on the cluster that replaces all of `needs`.
  acl::Operation or_on_cluster = acl::Operation::kUnknown;
};

// nullptr if the API has no row.
const ApiPermissions* find_permissions(int16_t api_key);

// Replaces api.handle() on a broker that has an authorizer.
void authorize_and_handle(const Api& api, Services& services, Request request, Responder responder);

}  // namespace barnabas::api
