// The URLs that settings may name, and percent-encoding.

#pragma once

#include <absl/status/statusor.h>

#include <map>
#include <string>
#include <string_view>

namespace barnabas::web {

struct Url {
  bool secure = true;
  std::string authority;  // the host and an optional port, as in the Host header
  std::string target;     // empty, or the path and query

  std::string host() const;  // without the brackets of an IPv6 address
  std::string text() const;
};

// Takes http: and https: URLs without a user, a password or a fragment. Errors do not quote `text`,
// which may hold a password.
absl::StatusOr<Url> parse_url(std::string_view text);

// Encodes all but RFC 3986's unreserved characters and those in `keep`.
std::string percent_encode(std::string_view text, std::string_view keep = "");
// "a=1&b=", in the order of the names.
std::string encode_query(const std::map<std::string, std::string>& parameters);

}  // namespace barnabas::web
