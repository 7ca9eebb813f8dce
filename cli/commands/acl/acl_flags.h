// The options that the `acl` subcommands share, and how they print ACLs.

#pragma once

#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cli/framework/command.h"
#include "security/acl/acl.h"

namespace barnabas::cli {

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

// Declares the principal, --op and the resources.
AclFlags& acl_flags(Command& command, bool needs_principal);

Problem acl_usage(std::string came_back, std::string cause);
// A problem if no request ever needs this operation on this type of resource.
std::optional<Problem> check_operation(acl::Operation operation, acl::Resource resource);

// "transactional-id", "describe-configs": as the options spell them.
std::string option_name(std::string_view name);
std::string acl_json(const acl::Acl& acl);

}  // namespace barnabas::cli
