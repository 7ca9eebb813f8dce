// The settings of the authorizer and the audit log, which brokers and controllers read alike.

#pragma once

#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "common/setting.h"

namespace barnabas {

class ConfigReader;

inline constexpr char kStandardAuthorizer[] =
    "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

struct AuthorizerConfig {
  SETTING_KEY(kClassName, "authorizer.class.name", kString, "",
              "org.apache.kafka.metadata.authorizer.StandardAuthorizer enforces ACLs. On a "
              "controller it protects the admin API.",
              .described = Described::kWithEmptyDefault);
  bool enabled = false;
  SETTING_KEY(kSuperUsers, "super.users", kString, "",
              "Principals that need no ACLs, separated by semicolons. Controllers read it too.");
  std::set<std::string, std::less<>> super_users;
  SETTING(bool, allow_everyone_if_no_acl_found, "allow.everyone.if.no.acl.found", kBool, "false",
          "Allows every operation on a resource to which no ACL applies. Controllers read it too.");
  // Also applies without an authorizer.
  SETTING(
      bool, strict, "security.strict", kBool, "false",
      "Refuses broker requests on a leftover plaintext listener, sessions without ClusterAction, "
      "and writes to internal topics by others than super.users. Controllers read it too.");
  friend bool operator==(const AuthorizerConfig&, const AuthorizerConfig&) = default;
};

struct AuditConfig {
  SETTING(bool, enabled, "audit.log.enable", kBool, "true",
          "Records failed logins, denials and administrative changes. Controllers read it too.");
  SETTING(std::string, file, "audit.log.file", kString, "",
          "Path of the audit log; by default logs/audit.log in log.dirs. Controllers read it too.");
  friend bool operator==(const AuditConfig&, const AuditConfig&) = default;
};

inline constexpr const char* kStrictSecurityKey = AuthorizerConfig::strict_row.c_name();

bool is_access_key(std::string_view key);
AuthorizerConfig read_authorizer_config(ConfigReader& reader);
AuditConfig read_audit_config(ConfigReader& reader);

// The value of super.users. Semicolons separate principals, because certificate names have commas.
std::set<std::string, std::less<>> split_super_users(std::string_view value);

}  // namespace barnabas
