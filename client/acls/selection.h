// The principal, operations and resources that a user names, and how ACLs are shown.

#pragma once

#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "client/text/json.h"
#include "security/acl/acl.h"

namespace barnabas::client {

struct AclFlags {
  std::string principal;  // after validation it has a type, or is empty
  std::vector<std::string> topics;
  std::vector<std::string> groups;
  std::vector<std::string> transactional_ids;
  bool cluster = false;
  std::vector<std::string> operation_words;
  std::set<acl::Operation> operations;  // parsed from these words

  std::vector<std::pair<acl::Resource, std::string>> resources() const;
};

// Completes the principal, and parses the operations.
Result<void> parse_acl_flags(AclFlags& flags, bool needs_principal);

Problem acl_usage(std::string came_back, std::string cause);
// A problem if no request ever needs this operation on this type of resource.
Result<void> check_operation(acl::Operation operation, acl::Resource resource);

// "transactional-id", "describe-configs": as the options spell them.
std::string option_name(std::string_view name);
Json acl_json(const acl::Acl& acl);

}  // namespace barnabas::client
