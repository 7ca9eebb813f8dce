// What a client or an identity provider sends during a login, sasl.jaas.config, and the rules
// for Kerberos principals.

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include "security/sasl/jaas.h"
#include "security/sasl/jwt.h"
#include "security/sasl/kerberos_rules.h"
#include "security/sasl/messages.h"
#include "tests/fuzz/fuzzer.h"

namespace barnabas::fuzz {
namespace {

Seeds login_seeds() {
  using absl::WebSafeBase64Escape;
  const std::string token =
      absl::StrCat(WebSafeBase64Escape(R"({"alg":"RS256","kid":"a"})"), ".",
                   WebSafeBase64Escape(R"({"sub":"alice","exp":2000000000,"aud":["b"],"iss":"c"})"),
                   ".", WebSafeBase64Escape("signature"));
  return {std::string("\0alice\0secret", 13),
          "n,,n=al=3Dice,r=nonce",
          "r=nonce,s=c2FsdA==,i=4096",
          "c=biws,r=nonce,p=cHJvb2Y=",
          "v=cHJvb2Y=",
          "Basic YWxpY2U6c2VjcmV0",
          token,
          absl::StrCat("n,,\1auth=Bearer ", token, "\1\1"),
          absl::StrCat(R"({"access_token":")", token, R"("})"),
          absl::StrCat(R"({"keys":[{"kty":"RSA","kid":"a","e":"AQAB","n":")",
                       WebSafeBase64Escape(std::string(256, '\xc7')), R"("}]})"),
          sasl::format_jaas({sasl::LoginModule::kScram, {{"username", "a"}, {"password", "\"b"}}})};
}

bool run_login(std::string_view input) {
  bool accepted = sasl::parse_oauthbearer(input).ok();
  accepted |= sasl::parse_authorization(input).ok();
  accepted |= sasl::parse_scram_server_first(input).ok();
  accepted |= sasl::parse_scram_client_final(input).ok();
  accepted |= sasl::parse_scram_server_final(input).ok();
  accepted |= sasl::parse_token_response(input).ok();
  accepted |= sasl::parse_jwks(input).ok();
  if (const auto secret = sasl::parse_plain(input); secret.ok()) {
    CHECK(sasl::check_user_name(secret->user).ok());
    accepted = true;
  }
  if (const auto first = sasl::parse_scram_client_first(input); first.ok()) {
    CHECK(sasl::check_user_name(first->user).ok());
    accepted = true;
  }
  if (const auto token = sasl::parse_jwt(input, "sub"); token.ok()) {
    const auto left = sasl::check_claims(*token, {}, WallTime(std::chrono::hours(400'000)));
    CHECK(!left.ok() || *left > Duration::zero());
    accepted = true;
  }
  if (const auto entry = sasl::parse_jaas(input); entry.ok()) {
    const auto again = sasl::parse_jaas(sasl::format_jaas(*entry));
    CHECK(again.ok() && again->options == entry->options);
    accepted = true;
  }
  return accepted;
}

// The principal, a line break, and the rules.
Seeds kerberos_rule_seeds() {
  return {"alice@HOME\nDEFAULT", "kafka/host@AWAY\nRULE:[2:$1@$0](.*@AWAY)s/@.*//L, DEFAULT",
          "a.b.c@AWAY\nRULE:[1:$1]s/(\\w)\\./$1_/gU", "bob@AWAY\nDEFAULT,RULE:[1:$0-$1]"};
}

bool run_kerberos_rules(std::string_view input) {
  // A format and a substitution each multiply the length of a name.
  constexpr size_t kMaxInputBytes = 512;
  const size_t end = input.find('\n');
  if (end == std::string_view::npos || input.size() > kMaxInputBytes) return false;
  const std::string text(input.substr(end + 1));
  const auto rules = sasl::KerberosRules::parse(text);
  if (!rules.ok()) return false;
  const auto name = rules->apply(input.substr(0, end), "HOME");
  if (!name.ok()) {
    CHECK(absl::IsPermissionDenied(name.status()));
    return false;
  }
  CHECK(sasl::check_user_name(*name).ok() && name->find_first_of("/@") == std::string::npos);
  const auto more = sasl::KerberosRules::parse(text + ",RULE:[1:other],RULE:[2:other]");
  CHECK(more.ok() && more->apply(input.substr(0, end), "HOME") == name) << "a later rule has won";
  return true;
}

}  // namespace

const Fuzzer kLogins{"logins", login_seeds, run_login};
const Fuzzer kKerberosRules{"kerberos-rules", kerberos_rule_seeds, run_kerberos_rules};

}  // namespace barnabas::fuzz
