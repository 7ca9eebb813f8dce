// The operations that the --producer and --consumer shortcuts stand for, as in kafka-acls.sh.

#pragma once

#include <set>

#include "security/acl/acl.h"

namespace barnabas::acl {

inline std::set<Operation> role_operations(Resource resource, bool producer, bool consumer) {
  std::set<Operation> out;
  if (producer && (resource == Resource::kTopic || resource == Resource::kTransactionalId)) {
    out = {Operation::kWrite, Operation::kDescribe};
  }
  if (producer && resource == Resource::kTopic) out.insert(Operation::kCreate);
  if (consumer && resource == Resource::kTopic)
    out.insert({Operation::kRead, Operation::kDescribe});
  if (consumer && resource == Resource::kGroup) out.insert(Operation::kRead);
  return out;
}

}  // namespace barnabas::acl
