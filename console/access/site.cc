#include "console/access/site.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_split.h>
#include <absl/strings/strip.h>

#include <algorithm>

#include "common/net/socket_address.h"

namespace barnabas::console {
namespace {

constexpr char kContentSecurityPolicy[] =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
    "require-trusted-types-for 'script'; trusted-types 'none'";

// "HOST" or "HOST:PORT" without the port and brackets. Empty if it is malformed.
std::string host_name(const std::string& authority) {
  const bool has_port = authority.find(':') != std::string::npos && !authority.ends_with(']');
  const auto endpoint = parse_endpoint(has_port ? authority : authority + ":0");
  return endpoint.ok() ? absl::AsciiStrToLower(endpoint->host) : "";
}

}  // namespace

bool is_loopback_name(const std::string& host) {
  const std::optional<SocketAddress> address = numeric_address({host, 0});
  if (!address.has_value()) return false;
  const std::string canonical = address->endpoint().host;
  return canonical == "::1" || canonical.starts_with("127.");
}

bool accepts_host(const Site& site, const http::Request& request) {
  const std::string host = host_name(request.header("host"));
  if (host.empty()) return false;
  // An address cannot be rebound. numeric_address() also accepts "localhost".
  return numeric_address({host, 0}).has_value() ||
         std::ranges::any_of(
             site.hosts, [&](const std::string& allowed) { return host_name(allowed) == host; });
}

bool accepts_origin(const Site& site, const http::Request& request) {
  const std::string relation = request.header("sec-fetch-site");
  if (!relation.empty() && relation != "same-origin") return false;
  if (!request.headers.contains("origin")) return true;
  const std::string origin = request.header("origin");
  const std::string host = request.header("host");
  // Without TLS here, a proxy in front may still provide it.
  return absl::EqualsIgnoreCase(origin, "https://" + host) ||
         (!site.tls && absl::EqualsIgnoreCase(origin, "http://" + host));
}

bool has_json_body(const http::Request& request) {
  const std::string header = request.header("content-type");
  const std::string type = header.substr(0, header.find(';'));
  return absl::EqualsIgnoreCase(absl::StripAsciiWhitespace(type), "application/json");
}

void add_security_headers(http::Response& response) {
  auto& headers = response.headers;
  headers.emplace_back("Content-Security-Policy", kContentSecurityPolicy);
  headers.emplace_back("X-Content-Type-Options", "nosniff");
  headers.emplace_back("Referrer-Policy", "same-origin");
  headers.emplace_back("Cross-Origin-Resource-Policy", "same-origin");
}

std::string cookie_of(const http::Request& request, const std::string& name) {
  const std::string header = request.header("cookie");
  for (absl::string_view cookie : absl::StrSplit(header, ';')) {
    cookie = absl::StripAsciiWhitespace(cookie);
    if (absl::ConsumePrefix(&cookie, name + "=")) return std::string(cookie);
  }
  return "";
}

}  // namespace barnabas::console
