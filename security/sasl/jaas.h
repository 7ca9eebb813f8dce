// Parses a `sasl.jaas.config` value: MODULE FLAG [NAME=VALUE ...];
//
// The module's name only selects a mechanism. No class is loaded.

#pragma once

#include <absl/status/statusor.h>

#include <map>
#include <string>
#include <string_view>

#include "security/sasl/settings.h"

namespace barnabas::sasl {

inline constexpr size_t kMaxJaasBytes = 1 << 20;

// The Krb5LoginModule line of every listener that has none of its own. It can stand beside a
// sasl.jaas.config for PLAIN, as both modules can in a JAAS file.
inline constexpr char kKerberosJaasKey[] = "gssapi.sasl.jaas.config";

enum class LoginModule { kPlain, kScram, kOAuthBearer, kKerberos };

struct JaasEntry {
  LoginModule module = LoginModule::kPlain;
  std::map<std::string, std::string> options;

  std::string option(const std::string& name) const {
    const auto found = options.find(name);
    return found == options.end() ? "" : found->second;
  }
};

// A pure function. An error never quotes the text, which holds passwords.
absl::StatusOr<JaasEntry> parse_jaas(std::string_view text);

LoginModule module_of(Mechanism mechanism);
// The Java class, as in org.apache.kafka.common.security.plain.PlainLoginModule.
const char* class_of(LoginModule module);
// The inverse of parse_jaas().
std::string format_jaas(const JaasEntry& entry);

}  // namespace barnabas::sasl
