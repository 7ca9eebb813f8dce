#include "security/sasl/messages.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>

#include <algorithm>

#include "common/status.h"
#include "security/sasl/scram.h"
#include "security/sasl/text.h"

namespace barnabas::sasl {
namespace {

using Fields = std::vector<std::string_view>;

absl::Status malformed_message(const char* what) {
  return absl::InvalidArgumentError(absl::StrCat("malformed message: ", what));
}

absl::Status other_identity() {
  return absl::InvalidArgumentError("the authorization id differs from the user name");
}

absl::StatusOr<std::string> unescape_sasl_name(std::string_view text) {
  std::string name;
  while (!text.empty()) {
    const bool escaped = text[0] == '=';
    if (escaped && !text.starts_with("=2C") && !text.starts_with("=3D")) {
      return malformed_message("a name has \"=\" without 2C or 3D");
    }
    name += text.starts_with("=2C") ? ',' : text[0];
    text.remove_prefix(escaped ? 3 : 1);
  }
  RETURN_IF_ERROR(check_user_name(name));
  return name;
}

// Removes "n,[a=NAME]," from the front and returns NAME. "y" says that the client could bind the
// channel and found no mechanism that does, which is true here.
absl::StatusOr<std::string> take_gs2_header(std::string_view& message) {
  if (message.starts_with("p=")) return malformed_message("channel binding is not supported");
  const size_t end = message.find(',', 2);
  if ((!message.starts_with("n,") && !message.starts_with("y,")) || end == message.npos) {
    return malformed_message("no GS2 header");
  }
  const std::string_view identity = message.substr(2, end - 2);
  message.remove_prefix(end + 1);
  if (identity.empty() || identity == "a=") return std::string();
  if (!identity.starts_with("a=")) return malformed_message("no GS2 header");
  return unescape_sasl_name(identity.substr(2));
}

absl::StatusOr<Fields> scram_fields(std::string_view message) {
  if (message.size() > kMaxScramMessageBytes) return malformed_message("too long");
  return split_at(message, ',');
}

// The value of field `index`, which must be "NAME=VALUE".
absl::StatusOr<std::string_view> scram_value(const Fields& fields, size_t index, char name) {
  if (index >= fields.size() || fields[index].size() < 3 || fields[index][0] != name ||
      fields[index][1] != '=') {
    return absl::InvalidArgumentError(
        absl::StrCat("malformed message: the attribute ", std::string(1, name), " is missing"));
  }
  return fields[index].substr(2);
}

absl::StatusOr<std::string> scram_bytes(const Fields& fields, size_t index, char name) {
  ASSIGN_OR_RETURN(const std::string_view text, scram_value(fields, index, name));
  std::string bytes;
  if (!absl::Base64Unescape(as_absl(text), &bytes)) return malformed_message("invalid base64");
  return bytes;
}

absl::StatusOr<std::string> scram_nonce(const Fields& fields, size_t index) {
  ASSIGN_OR_RETURN(const std::string_view nonce, scram_value(fields, index, 'r'));
  if (!std::all_of(nonce.begin(), nonce.end(), absl::ascii_isgraph)) {
    return malformed_message("the nonce is not printable");
  }
  return std::string(nonce);
}

absl::StatusOr<Secret> password_secret(std::string_view user, std::string_view password) {
  RETURN_IF_ERROR(check_user_name(user));
  if (password.empty()) return malformed_message("the password is empty");
  if (password.size() > kMaxPasswordBytes) return malformed_message("the password is too long");
  return Secret{false, std::string(user), std::string(password)};
}

// Removes "SCHEME " from the front, in any case.
bool take_scheme(std::string_view& text, std::string_view scheme_and_space) {
  if (!absl::StartsWithIgnoreCase(as_absl(text), as_absl(scheme_and_space))) return false;
  text.remove_prefix(scheme_and_space.size());
  while (text.starts_with(' ')) text.remove_prefix(1);
  return true;
}

absl::StatusOr<Secret> bearer_secret(std::string user, std::string_view text) {
  if (!take_scheme(text, "Bearer ") || text.empty()) return malformed_message("no bearer token");
  if (text.size() > kMaxTokenBytes) return malformed_message("the token is above 16 KiB");
  return Secret{true, std::move(user), std::string(text)};
}

}  // namespace

absl::Status check_user_name(std::string_view name) {
  if (name.empty()) return absl::InvalidArgumentError("the user name is empty");
  if (name.size() > kMaxUserNameBytes) {
    return absl::InvalidArgumentError(
        absl::StrCat("the user name is longer than ", kMaxUserNameBytes, " bytes"));
  }
  if (!is_safe_text(name)) {
    return absl::InvalidArgumentError("the user name has a control character or is not UTF-8");
  }
  return absl::OkStatus();
}

absl::StatusOr<Secret> parse_plain(std::string_view message) {
  if (std::count(message.begin(), message.end(), '\0') != 2) {
    return malformed_message("PLAIN needs three fields");
  }
  const Fields fields = split_at(message, '\0');
  if (!fields[0].empty() && fields[0] != fields[1]) return other_identity();
  return password_secret(fields[1], fields[2]);
}

absl::StatusOr<Secret> parse_oauthbearer(std::string_view message) {
  ASSIGN_OR_RETURN(std::string user, take_gs2_header(message));
  if (message.size() < 3 || !message.starts_with('\1') || !message.ends_with("\1\1")) {
    return malformed_message("the fields are not enclosed in 0x01");
  }
  std::optional<std::string_view> auth;
  for (std::string_view field : split_at(message.substr(1, message.size() - 3), '\1')) {
    if (!field.starts_with("auth=")) continue;  // an extension
    if (auth.has_value()) return malformed_message("more than one token");
    auth = field.substr(5);
  }
  return bearer_secret(std::move(user), auth.value_or(""));
}

absl::StatusOr<Secret> parse_authorization(std::string_view header) {
  if (!take_scheme(header, "Basic ")) return bearer_secret("", header);
  std::string pair;
  if (!absl::Base64Unescape(as_absl(header), &pair)) return malformed_message("invalid base64");
  const size_t colon = pair.find(':');
  if (colon == pair.npos) return malformed_message("no \":\" between user name and password");
  return password_secret(pair.substr(0, colon), pair.substr(colon + 1));
}

absl::StatusOr<ScramClientFirst> parse_scram_client_first(std::string_view message) {
  std::string_view bare = message;
  ASSIGN_OR_RETURN(const std::string identity, take_gs2_header(bare));
  ASSIGN_OR_RETURN(const Fields fields, scram_fields(bare));
  ScramClientFirst out;
  out.header = message.substr(0, message.size() - bare.size());
  out.bare = bare;
  ASSIGN_OR_RETURN(const std::string_view name, scram_value(fields, 0, 'n'));
  ASSIGN_OR_RETURN(out.user, unescape_sasl_name(name));
  ASSIGN_OR_RETURN(out.nonce, scram_nonce(fields, 1));
  if (!identity.empty() && identity != out.user) return other_identity();
  out.delegation_token = std::any_of(fields.begin() + 2, fields.end(), [](std::string_view field) {
    return absl::EqualsIgnoreCase(as_absl(field), "tokenauth=true");
  });
  return out;
}

absl::StatusOr<ScramServerFirst> parse_scram_server_first(std::string_view message) {
  ASSIGN_OR_RETURN(const Fields fields, scram_fields(message));
  ScramServerFirst out;
  ASSIGN_OR_RETURN(out.nonce, scram_nonce(fields, 0));
  ASSIGN_OR_RETURN(out.salt, scram_bytes(fields, 1, 's'));
  ASSIGN_OR_RETURN(const std::string_view iterations, scram_value(fields, 2, 'i'));
  // Too few would weaken the proof, and too many would stall the client.
  if (!absl::SimpleAtoi(as_absl(iterations), &out.iterations) || out.iterations < kMinIterations ||
      out.iterations > kMaxIterations) {
    return malformed_message("the iteration count is out of range");
  }
  return out;
}

absl::StatusOr<ScramClientFinal> parse_scram_client_final(std::string_view message) {
  ASSIGN_OR_RETURN(const Fields fields, scram_fields(message));
  ScramClientFinal out;
  ASSIGN_OR_RETURN(out.header, scram_bytes(fields, 0, 'c'));
  ASSIGN_OR_RETURN(out.nonce, scram_nonce(fields, 1));
  ASSIGN_OR_RETURN(out.proof, scram_bytes(fields, fields.size() - 1, 'p'));
  out.without_proof = message.substr(0, message.size() - fields.back().size() - 1);
  return out;
}

absl::StatusOr<std::string> parse_scram_server_final(std::string_view message) {
  ASSIGN_OR_RETURN(const Fields fields, scram_fields(message));
  return scram_bytes(fields, 0, 'v');
}

std::string escape_sasl_name(std::string_view name) {
  return absl::StrReplaceAll(as_absl(name), {{"=", "=3D"}, {",", "=2C"}});
}

}  // namespace barnabas::sasl
