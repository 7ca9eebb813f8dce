// The host of an ACL: *, an IP address, or a network in CIDR notation.

#pragma once

#include <string_view>

namespace barnabas::acl {

// Addresses are compared by value, so ::1 matches Java's spelling 0:0:0:0:0:0:0:1. Any other text
// matches only itself: host names are never resolved.
bool host_matches(std::string_view acl_host, std::string_view address);

// False for a host name, which no client address matches.
bool can_match_an_address(std::string_view acl_host);

}  // namespace barnabas::acl
