#include "security/sasl/mechanism.h"

#include <absl/strings/str_cat.h>

#include "security/sasl/text.h"

namespace barnabas::sasl {

const char* name_of(Mechanism mechanism) {
  switch (mechanism) {
    case Mechanism::kPlain:
      return "PLAIN";
    case Mechanism::kScramSha256:
      return "SCRAM-SHA-256";
    case Mechanism::kScramSha512:
      return "SCRAM-SHA-512";
    case Mechanism::kGssapi:
      return "GSSAPI";
    case Mechanism::kOAuthBearer:
      break;
  }
  return "OAUTHBEARER";
}

const char* name_of(ScramHash hash) {
  return name_of(hash == ScramHash::kSha256 ? Mechanism::kScramSha256 : Mechanism::kScramSha512);
}

std::string join_names(const std::vector<Mechanism>& mechanisms) {
  std::string out;
  for (Mechanism one : mechanisms) absl::StrAppend(&out, out.empty() ? "" : ", ", name_of(one));
  return out;
}

absl::StatusOr<Mechanism> parse_mechanism(std::string_view name) {
  for (Mechanism mechanism : kMechanisms) {
    if (name == name_of(mechanism)) return mechanism;
  }
  return absl::InvalidArgumentError(
      absl::StrCat(quote_peer_text(name), " is not a SASL mechanism. Use one of ",
                   join_names({std::begin(kMechanisms), std::end(kMechanisms)})));
}

std::optional<ScramHash> hash_of(Mechanism mechanism) {
  if (mechanism == Mechanism::kScramSha256) return ScramHash::kSha256;
  if (mechanism == Mechanism::kScramSha512) return ScramHash::kSha512;
  return std::nullopt;
}

std::optional<ScramHash> hash_of_number(int number) {
  for (ScramHash hash : kScramHashes) {
    if (number == static_cast<int>(hash)) return hash;
  }
  return std::nullopt;
}

}  // namespace barnabas::sasl
