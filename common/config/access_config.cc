#include "common/config/access_config.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include "common/config/config_reader.h"

namespace barnabas {
namespace {

constexpr std::string_view kAuthorizerKey = AuthorizerConfig::kClassName.name;
constexpr std::string_view kSuperUsersKey = AuthorizerConfig::kSuperUsers.name;
constexpr std::string_view kAllowEveryoneKey =
    AuthorizerConfig::allow_everyone_if_no_acl_found_row.name;

void check_super_users(ConfigReader& reader, const AuthorizerConfig& config) {
  for (const std::string& user : config.super_users) {
    const size_t colon = user.find(':');
    if (colon == std::string::npos || colon == 0) {
      reader.fail(kSuperUsersKey, absl::StrCat("'", user, "' is not a principal: write User:", user,
                                               ", with ; between principals"));
    } else if (user.find(",User:") != std::string::npos ||
               user.find(", User:") != std::string::npos) {
      reader.warn(kSuperUsersKey, absl::StrCat("'", user, "' counts as one principal: separate ",
                                               "principals with ; instead of a comma"));
    }
  }
}

}  // namespace

bool is_access_key(std::string_view key) {
  return declares_key<AuthorizerConfig, AuditConfig>(key);
}

std::set<std::string, std::less<>> split_super_users(std::string_view value) {
  std::set<std::string, std::less<>> out;
  const absl::string_view text(value.data(), value.size());
  for (const absl::string_view part : absl::StrSplit(text, ';', absl::SkipWhitespace())) {
    out.insert(std::string(absl::StripAsciiWhitespace(part)));
  }
  return out;
}

AuthorizerConfig read_authorizer_config(ConfigReader& reader) {
  AuthorizerConfig config;
  const std::string name = reader.text(kAuthorizerKey, "");
  config.enabled = !name.empty();
  // The last is the authorizer of ZooKeeper clusters, which decides the same way.
  if (config.enabled && name != kStandardAuthorizer && name != "StandardAuthorizer" &&
      name != "kafka.security.authorizer.AclAuthorizer") {
    reader.fail(kAuthorizerKey,
                absl::StrCat("Barnabas cannot load Java plugins. To use ACLs, set ",
                             std::string(kAuthorizerKey), "=", kStandardAuthorizer));
  }
  config.super_users = split_super_users(reader.text(kSuperUsersKey, ""));
  check_super_users(reader, config);
  reader.read_all(config);
  const bool nodes_log_in = reader.has("sasl.mechanism.controller.protocol") ||
                            reader.has("sasl.mechanism.inter.broker.protocol");
  for (const std::string_view key : {kSuperUsersKey, kAllowEveryoneKey}) {
    if (config.enabled || !reader.has(key)) continue;
    if (key == kSuperUsersKey && nodes_log_in) continue;  // they may act as nodes
    reader.warn(key, "NOT ENFORCED: authorizer.class.name is not set, so every request is allowed");
  }
  return config;
}

AuditConfig read_audit_config(ConfigReader& reader) {
  AuditConfig config;
  reader.read_all(config);
  return config;
}

}  // namespace barnabas
