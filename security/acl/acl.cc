#include "security/acl/acl.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>
#include <absl/types/span.h>

#include "common/utf8.h"

namespace barnabas::acl {
namespace {

using Names = absl::Span<const std::string_view>;

Names names_of(Resource) {
  static constexpr std::string_view kNames[] = {
      "Unknown", "Any", "Topic", "Group", "Cluster", "TransactionalId", "DelegationToken", "User"};
  return kNames;
}

Names names_of(Pattern) {
  static constexpr std::string_view kNames[] = {"Unknown", "Any", "Match", "Literal", "Prefixed"};
  return kNames;
}

Names names_of(Operation) {
  static constexpr std::string_view kNames[] = {"Unknown",
                                                "Any",
                                                "All",
                                                "Read",
                                                "Write",
                                                "Create",
                                                "Delete",
                                                "Alter",
                                                "Describe",
                                                "ClusterAction",
                                                "DescribeConfigs",
                                                "AlterConfigs",
                                                "IdempotentWrite",
                                                "CreateTokens",
                                                "DescribeTokens",
                                                "TwoPhaseCommit"};
  return kNames;
}

Names names_of(Effect) {
  static constexpr std::string_view kNames[] = {"Unknown", "Any", "Deny", "Allow"};
  return kNames;
}

std::string folded(std::string_view name) {
  std::string out;
  for (const char c : name) {
    if (c != '-' && c != '_') out += absl::ascii_tolower(static_cast<unsigned char>(c));
  }
  return out;
}

std::string text_problem(const char* what, const std::string& text) {
  if (text.size() > kMaxAclTextBytes) {
    return absl::StrCat("The ", what, " has ", text.size(), " bytes; the limit is ",
                        kMaxAclTextBytes, ".");
  }
  return is_utf8(text) ? "" : absl::StrCat("The ", what, " is not valid UTF-8.");
}

bool applies_to(const Acl& acl, const std::string& name) {
  if (acl.pattern == Pattern::kPrefixed) return name.starts_with(acl.name);
  return acl.name == name || acl.name == kWildcard;
}

}  // namespace

template <class Enum>
Enum from_number(int32_t number) {
  const bool known = number >= 0 && static_cast<size_t>(number) < names_of(Enum{}).size();
  return known ? static_cast<Enum>(number) : Enum::kUnknown;
}

template <class Enum>
Enum from_name(std::string_view name) {
  const Names names = names_of(Enum{});
  const std::string wanted = folded(name);
  for (size_t i = 0; i < names.size(); ++i) {
    if (folded(names[i]) == wanted) return static_cast<Enum>(i);
  }
  return Enum::kUnknown;
}

template Resource from_number<Resource>(int32_t);
template Pattern from_number<Pattern>(int32_t);
template Operation from_number<Operation>(int32_t);
template Effect from_number<Effect>(int32_t);
template Resource from_name<Resource>(std::string_view);
template Pattern from_name<Pattern>(std::string_view);
template Operation from_name<Operation>(std::string_view);
template Effect from_name<Effect>(std::string_view);

std::string_view name_of(Resource value) { return names_of(value)[static_cast<size_t>(value)]; }
std::string_view name_of(Pattern value) { return names_of(value)[static_cast<size_t>(value)]; }
std::string_view name_of(Operation value) { return names_of(value)[static_cast<size_t>(value)]; }
std::string_view name_of(Effect value) { return names_of(value)[static_cast<size_t>(value)]; }

bool Filter::matches(const Acl& acl) const {
  if ((resource != Resource::kAny && resource != acl.resource) ||
      (operation != Operation::kAny && operation != acl.operation) ||
      (effect != Effect::kAny && effect != acl.effect) ||
      (principal.has_value() && *principal != acl.principal) ||
      (host.has_value() && *host != acl.host)) {
    return false;
  }
  if (pattern == Pattern::kMatch) return !name.has_value() || applies_to(acl, *name);
  return (pattern == Pattern::kAny || pattern == acl.pattern) &&
         (!name.has_value() || *name == acl.name);
}

std::string problem_of(const Acl& acl) {
  const auto invalid = [](const char* what, auto value) {
    return absl::StrCat("An ACL cannot have the ", what, " ", std::string(name_of(value)), ".");
  };
  if (acl.resource <= Resource::kAny) return invalid("resource type", acl.resource);
  if (acl.pattern <= Pattern::kMatch) return invalid("pattern type", acl.pattern);
  if (acl.operation <= Operation::kAny) return invalid("operation", acl.operation);
  if (acl.effect <= Effect::kAny) return invalid("permission type", acl.effect);
  for (const std::string& problem :
       {text_problem("resource name", acl.name), text_problem("principal", acl.principal),
        text_problem("host", acl.host)}) {
    if (!problem.empty()) return problem;
  }
  if (acl.name.empty()) return "The resource name is empty. The literal name * matches every name.";
  if (acl.resource == Resource::kCluster && acl.name != kClusterName) {
    return "The cluster resource must have the name kafka-cluster.";
  }
  if (acl.principal.find(':') == std::string::npos) {
    return absl::StrCat("The principal '", acl.principal,
                        "' has no type: write User:", acl.principal, ".");
  }
  if (acl.host.empty()) return "The host is empty. * matches every host.";
  return "";
}

std::string problem_of(const Filter& filter) {
  if (filter.resource == Resource::kUnknown) return "The filter has an unknown resource type.";
  if (filter.pattern == Pattern::kUnknown) return "The filter has an unknown pattern type.";
  if (filter.operation == Operation::kUnknown) return "The filter has an unknown operation.";
  if (filter.effect == Effect::kUnknown) return "The filter has an unknown permission type.";
  for (const auto* text : {&filter.name, &filter.principal, &filter.host}) {
    if (!text->has_value()) continue;
    std::string problem = text_problem("filter's text", **text);
    if (!problem.empty()) return problem;
  }
  return "";
}

std::vector<Operation> operations_of(Resource resource) {
  using O = Operation;
  switch (resource) {
    case Resource::kTopic:
      return {O::kRead,  O::kWrite,    O::kCreate,          O::kDelete,
              O::kAlter, O::kDescribe, O::kDescribeConfigs, O::kAlterConfigs};
    case Resource::kGroup:
      return {O::kRead, O::kDelete, O::kDescribe, O::kDescribeConfigs, O::kAlterConfigs};
    case Resource::kCluster:
      return {O::kCreate,          O::kAlter,        O::kDescribe,       O::kClusterAction,
              O::kDescribeConfigs, O::kAlterConfigs, O::kIdempotentWrite};
    case Resource::kTransactionalId:
      return {O::kWrite, O::kDescribe, O::kTwoPhaseCommit};
    case Resource::kDelegationToken:
      return {O::kDescribe};
    case Resource::kUser:
      return {O::kCreateTokens, O::kDescribeTokens};
    case Resource::kUnknown:
    case Resource::kAny:
      break;
  }
  return {};
}

std::string to_string(const Acl& acl) {
  return absl::StrCat(std::string(name_of(acl.effect)), " ", acl.principal, " ",
                      std::string(name_of(acl.operation)), " on ",
                      std::string(name_of(acl.resource)),
                      acl.pattern == Pattern::kPrefixed ? " prefix " : " ", acl.name,
                      acl.host == kWildcard ? "" : " from " + acl.host);
}

}  // namespace barnabas::acl
