// The settings of the authorizer and the audit log, which brokers and controllers read alike.

#pragma once

#include <functional>
#include <set>
#include <string>
#include <string_view>

namespace barnabas {

class ConfigReader;

inline constexpr char kStandardAuthorizer[] =
    "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

inline constexpr char kStrictSecurityKey[] = "security.strict";

struct AuthorizerConfig {
  bool enabled = false;  // authorizer.class.name
  std::set<std::string, std::less<>> super_users;
  bool allow_everyone_if_no_acl_found = false;
  bool strict = false;  // security.strict; also without an authorizer
  friend bool operator==(const AuthorizerConfig&, const AuthorizerConfig&) = default;
};

struct AuditConfig {
  bool enabled = true;
  std::string file;  // empty: logs/audit.log in the data directory
  friend bool operator==(const AuditConfig&, const AuditConfig&) = default;
};

bool is_access_key(std::string_view key);
AuthorizerConfig read_authorizer_config(ConfigReader& reader);
AuditConfig read_audit_config(ConfigReader& reader);

// The value of super.users. Semicolons separate principals, because certificate names have commas.
std::set<std::string, std::less<>> split_super_users(std::string_view value);

}  // namespace barnabas
