#include "cli/kafka_tools/node/scram_argument.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/strip.h>

#include <algorithm>
#include <map>
#include <optional>

#include "security/sasl/mechanism.h"
#include "security/sasl/messages.h"
#include "security/sasl/scram.h"

namespace barnabas::cli::kafka_tools {
namespace {

using ScramFields = std::map<std::string, std::string>;

Problem scram_error(const std::string& why) {
  return input_error(absl::StrCat("Invalid --add-scram: ", why,
                                  ". The form is 'SCRAM-SHA-512=[name=NAME,password=SECRET]'"));
}

Result<ScramFields> parse_scram_fields(absl::string_view rest) {
  ScramFields fields;
  while (!rest.empty()) {
    const size_t sign = rest.find('=');
    if (sign == absl::string_view::npos) return scram_error("a field has no value");
    const std::string key(absl::StripAsciiWhitespace(rest.substr(0, sign)));
    rest.remove_prefix(sign + 1);
    const bool quoted = absl::ConsumePrefix(&rest, "\"");
    const size_t end = std::min(rest.find(quoted ? '"' : ','), rest.size());
    const bool repeated = !fields.emplace(key, std::string(rest.substr(0, end))).second;
    rest.remove_prefix(end);
    if (quoted && !absl::ConsumePrefix(&rest, "\"")) return scram_error("a quote is not closed");
    if (!rest.empty() && !absl::ConsumePrefix(&rest, ",")) return scram_error("a comma is missing");
    const bool known = key == "name" || key == "password" || key == "iterations" || key == "salt" ||
                       key == "saltedpassword";
    if (repeated || !known) return scram_error("a field is unknown or repeated");
  }
  return fields;
}

Result<ScramCredential> credential_of(ScramHash hash, ScramFields& fields) {
  int32_t iterations = sasl::kMinIterations;
  if (fields.contains("iterations") &&
      (!absl::SimpleAtoi(fields["iterations"], &iterations) || iterations < sasl::kMinIterations ||
       iterations > sasl::kMaxIterations)) {
    return scram_error(
        absl::StrCat("iterations must be ", sasl::kMinIterations, " to ", sasl::kMaxIterations));
  }
  std::string salt = sasl::random_text();
  if (fields.contains("salt") && (!absl::Base64Unescape(fields["salt"], &salt) || salt.empty() ||
                                  salt.size() > sasl::kMaxSaltBytes)) {
    return scram_error(absl::StrCat("salt must be 1 to ", sasl::kMaxSaltBytes, " bytes in base64"));
  }
  if (fields.contains("password") == fields.contains("saltedpassword")) {
    return scram_error("give either password or saltedpassword");
  }
  std::string salted;
  if (fields.contains("password")) {
    const std::string& password = fields["password"];
    if (password.empty() || password.size() > sasl::kMaxPasswordBytes) {
      return scram_error(absl::StrCat("a password has 1 to ", sasl::kMaxPasswordBytes, " bytes"));
    }
    salted = sasl::salt_password(hash, password, salt, iterations);
  } else if (!fields.contains("salt") || !absl::Base64Unescape(fields["saltedpassword"], &salted) ||
             salted.size() != sasl::digest_size(hash)) {
    return scram_error(absl::StrCat("saltedpassword needs its salt, and must be ",
                                    sasl::digest_size(hash), " bytes in base64"));
  }
  return sasl::derive_credential(hash, salted, salt, iterations);
}

}  // namespace

Result<void> add_scram_argument(const std::string& text, ScramUsers& users) {
  absl::string_view rest = absl::StripAsciiWhitespace(text);
  std::optional<ScramHash> hash;
  for (const ScramHash one : sasl::kScramHashes) {
    if (!hash.has_value() && absl::ConsumePrefix(&rest, sasl::name_of(one))) hash = one;
  }
  if (!hash.has_value()) return scram_error("the mechanism must be SCRAM-SHA-256 or SCRAM-SHA-512");
  if (!absl::ConsumePrefix(&rest, "=[") || !absl::ConsumeSuffix(&rest, "]")) {
    return scram_error("the brackets are missing");
  }
  TRY_ASSIGN(ScramFields fields, parse_scram_fields(rest));
  const std::string name = fields["name"];
  if (const Result<void> outcome = as_result(sasl::check_user_name(name)); !outcome) {
    return scram_error(message_of(outcome.error()));
  }
  TRY_ASSIGN(ScramCredential credential, credential_of(*hash, fields));
  users[name][*hash] = std::move(credential);
  return {};
}

}  // namespace barnabas::cli::kafka_tools
