#include "security/web/url.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>
#include <re2/re2.h>

namespace barnabas::web {

std::string Url::host() const {
  if (authority.starts_with('[')) return authority.substr(1, authority.find(']') - 1);
  return authority.substr(0, authority.find(':'));
}

std::string Url::text() const {
  return absl::StrCat(secure ? "https://" : "http://", authority, target);
}

absl::StatusOr<Url> parse_url(std::string_view text) {
  static const LazyRE2 kUrl = {
      R"((?i:http(s?))://((?:[A-Za-z0-9._-]+|\[[0-9A-Fa-f:.]+\])(?::([0-9]{1,5}))?)(/[!"$-~]*)?)"};
  Url url;
  std::string secure;
  std::string port;
  if (!RE2::FullMatch({text.data(), text.size()}, *kUrl, &secure, &url.authority, &port,
                      &url.target) ||
      (!port.empty() && (std::stoi(port) == 0 || std::stoi(port) > 65535))) {
    return absl::InvalidArgumentError(
        "expected https://HOST[:PORT][/PATH] or the same with http, without a user name, a "
        "password or spaces");
  }
  url.secure = !secure.empty();
  return url;
}

std::string percent_encode(std::string_view text, std::string_view keep) {
  constexpr std::string_view kUnreserved = "-._~";
  std::string out;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (absl::ascii_isalnum(byte) || kUnreserved.find(c) != text.npos ||
        keep.find(c) != text.npos) {
      out += c;
    } else {
      absl::StrAppendFormat(&out, "%%%02X", byte);
    }
  }
  return out;
}

std::string encode_query(const std::map<std::string, std::string>& parameters) {
  std::string out;
  for (const auto& [name, value] : parameters) {
    absl::StrAppend(&out, out.empty() ? "" : "&", percent_encode(name), "=", percent_encode(value));
  }
  return out;
}

}  // namespace barnabas::web
