// An ACL and a filter for ACLs. The enumerations have the numbers of the Kafka protocol.

#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace barnabas::acl {

enum class Resource : int8_t {
  kUnknown,
  kAny,  // in filters only, like every kAny and kMatch
  kTopic,
  kGroup,
  kCluster,
  kTransactionalId,
  kDelegationToken,
  kUser,
};

enum class Pattern : int8_t { kUnknown, kAny, kMatch, kLiteral, kPrefixed };

enum class Operation : int8_t {
  kUnknown,
  kAny,
  kAll,
  kRead,
  kWrite,
  kCreate,
  kDelete,
  kAlter,
  kDescribe,
  kClusterAction,
  kDescribeConfigs,
  kAlterConfigs,
  kIdempotentWrite,
  kCreateTokens,
  kDescribeTokens,
  kTwoPhaseCommit,
};

enum class Effect : int8_t { kUnknown, kAny, kDeny, kAllow };  // Kafka's "permission type"

inline constexpr std::string_view kClusterName = "kafka-cluster";
inline constexpr std::string_view kWildcard = "*";  // as a literal resource name, or a host
inline constexpr std::string_view kWildcardPrincipal = "User:*";

// Limits.
inline constexpr size_t kMaxAcls = 100'000;
inline constexpr size_t kMaxAclsPerRequest = 10'000;  // created or deleted
inline constexpr size_t kMaxAclTextBytes = 4096;      // of a name, a principal or a host

struct Acl {
  Resource resource = Resource::kUnknown;
  std::string name;
  Pattern pattern = Pattern::kLiteral;
  std::string principal;
  std::string host = "*";
  Operation operation = Operation::kUnknown;
  Effect effect = Effect::kAllow;
  friend auto operator<=>(const Acl&, const Acl&) = default;
};

// An absent text matches every ACL. A text matches only itself: "*" is no wildcard here.
struct Filter {
  Resource resource = Resource::kAny;
  std::optional<std::string> name = {};
  // kMatch: every ACL that applies to the resource `name`, including prefixes and the wildcard.
  Pattern pattern = Pattern::kAny;
  std::optional<std::string> principal = {};
  std::optional<std::string> host = {};
  Operation operation = Operation::kAny;
  Effect effect = Effect::kAny;

  bool matches(const Acl& acl) const;
};

// Why it is invalid; empty if it is valid.
std::string problem_of(const Acl& acl);
std::string problem_of(const Filter& filter);

// The value with this number in the protocol, or kUnknown.
template <class Enum>
Enum from_number(int32_t number);

// "TransactionalId", "Prefixed", "DescribeConfigs", "Allow".
std::string_view name_of(Resource value);
std::string_view name_of(Pattern value);
std::string_view name_of(Operation value);
std::string_view name_of(Effect value);
// Ignores case, '-' and '_'. kUnknown if no value has this name.
template <class Enum>
Enum from_name(std::string_view name);

// The operations that requests can need on a resource of this type.
std::vector<Operation> operations_of(Resource resource);

// "Allow User:alice Read on Topic prefix orders. from 10.0.0.7". The texts are not escaped.
std::string to_string(const Acl& acl);

}  // namespace barnabas::acl
