#include "client/acls/selection.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <algorithm>

#include "client/operations/arguments.h"

namespace barnabas::client {

std::vector<std::pair<acl::Resource, std::string>> AclFlags::resources() const {
  std::vector<std::pair<acl::Resource, std::string>> out;
  for (const std::string& name : topics) out.emplace_back(acl::Resource::kTopic, name);
  for (const std::string& name : groups) out.emplace_back(acl::Resource::kGroup, name);
  for (const std::string& name : transactional_ids) {
    out.emplace_back(acl::Resource::kTransactionalId, name);
  }
  if (cluster) out.emplace_back(acl::Resource::kCluster, acl::kClusterName);
  return out;
}

Result<void> parse_acl_flags(AclFlags& flags, bool needs_principal) {
  if (needs_principal && flags.principal.empty()) {
    return acl_usage("the principal is empty", "a user name is needed");
  }
  if (!flags.principal.empty() && flags.principal.find(':') == std::string::npos) {
    flags.principal.insert(0, "User:");
  }
  for (const std::string& words : flags.operation_words) {
    const std::vector<std::string> split = absl::StrSplit(words, ',');
    for (const std::string& word : split) {
      const auto operation = acl::from_name<acl::Operation>(word);
      if (operation <= acl::Operation::kAny) {
        return acl_usage(absl::StrCat("--op ", word), "there is no such operation");
      }
      flags.operations.insert(operation);
    }
  }
  return {};
}

Problem acl_usage(std::string came_back, std::string cause) {
  return usage_problem(std::move(came_back), std::move(cause), "barnabas acl add --help");
}

Result<void> check_operation(acl::Operation operation, acl::Resource resource) {
  const std::vector<acl::Operation> valid = acl::operations_of(resource);
  if (operation == acl::Operation::kAll || std::ranges::find(valid, operation) != valid.end()) {
    return {};
  }
  std::string cause = "its operations are";
  for (const acl::Operation one : valid) {
    absl::StrAppend(&cause, one == valid.front() ? " " : ", ", option_name(name_of(one)));
  }
  return acl_usage(absl::StrCat("--op ", option_name(name_of(operation)), " does not apply to --",
                                option_name(name_of(resource))),
                   cause);
}

std::string option_name(std::string_view name) {
  std::string out;
  for (const char c : name) {
    const auto byte = static_cast<unsigned char>(c);
    if (!out.empty() && absl::ascii_isupper(byte)) out += '-';
    out += absl::ascii_tolower(byte);
  }
  return out;
}

Json acl_json(const acl::Acl& acl) {
  return {{"principal", acl.principal},
          {"permission", option_name(name_of(acl.effect))},
          {"operation", option_name(name_of(acl.operation))},
          {"resource_type", option_name(name_of(acl.resource))},
          {"resource_name", acl.name},
          {"pattern", option_name(name_of(acl.pattern))},
          {"host", acl.host}};
}

}  // namespace barnabas::client
