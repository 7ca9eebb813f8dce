// Keeps other web sites away from the console. The Host check stops DNS rebinding, the Origin check
// stops forged requests, and the response headers stop injected scripts and framing.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "common/http/request.h"

namespace barnabas::console {

struct Site {
  // Names that browsers may use, besides localhost and IP addresses. Case and port are ignored.
  std::vector<std::string> hosts = {};
  bool tls = false;
};

// For "localhost" and loopback addresses in numbers. Other names may resolve to any address.
bool is_loopback_name(const std::string& host);

bool accepts_host(const Site& site, const http::Request& request);
// Whether a POST comes from the console's own pages, or from a program that is no browser.
bool accepts_origin(const Site& site, const http::Request& request);
// A browser sends this type to another origin only after a preflight, which the console refuses.
bool has_json_body(const http::Request& request);

void add_security_headers(http::Response& response);

// Empty if the request has no such cookie.
std::string cookie_of(const http::Request& request, const std::string& name);

}  // namespace barnabas::console
