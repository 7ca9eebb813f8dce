#include "metadata/delegation_tokens.h"

#include <absl/strings/escaping.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include "common/hex.h"
#include "metadata/stored_values.h"

namespace barnabas::metadata {

// A principal has no control character.
ConfigMap token_values(const DelegationToken& token) {
  return {{"owner", token.owner},
          {"requester", token.requester},
          {"renewers", absl::StrJoin(token.renewers, "\n")},
          {"issue.ms", std::to_string(token.issue_ms)},
          {"expiry.ms", std::to_string(token.expiry_ms)},
          {"max.ms", std::to_string(token.max_ms)},
          {"key.check", absl::BytesToHexString(token.key_check)}};
}

DelegationToken parse_token(const std::string& id, const ConfigMap& values) {
  StoredValues stored(values);
  DelegationToken token{
      .owner = stored.text("owner"),
      .requester = stored.text("requester"),
      .renewers = absl::StrSplit(stored.text("renewers"), '\n', absl::SkipEmpty()),
      .issue_ms = stored.number<int64_t>("issue.ms"),
      .expiry_ms = stored.number<int64_t>("expiry.ms"),
      .max_ms = stored.number<int64_t>("max.ms"),
      .key_check = hex_to_bytes(stored.text("key.check"))};
  stored.log_unreadable("delegation token " + id);
  return token;
}

std::optional<DelegationToken> find_token(const Image& image, const std::string& id) {
  const auto found = image.tokens().find(id);
  return found == image.tokens().end() ? std::nullopt : std::optional(found->second);
}

}  // namespace barnabas::metadata
