#include "broker/config/client_limits.h"

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <algorithm>

namespace barnabas::broker {
namespace {

constexpr char kOverridesKey[] = "max.connections.per.ip.overrides";

std::map<std::string, size_t> read_connection_overrides(ConfigReader& reader) {
  std::map<std::string, size_t> limits;
  for (const std::string& entry : reader.list(kOverridesKey)) {
    const size_t colon = entry.rfind(':');  // an IPv6 address has colons of its own
    std::string host(absl::StripAsciiWhitespace(entry.substr(0, colon)));
    if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
    int32_t count = -1;
    if (colon == std::string::npos || host.empty() || host.ends_with(':') ||
        !absl::SimpleAtoi(entry.substr(colon + 1), &count) || count < 0) {
      reader.fail(
          kOverridesKey,
          absl::StrCat("\"", entry, "\" is not of the form HOST:COUNT, as in 10.0.0.1:200"));
      continue;
    }
    limits[host] = static_cast<size_t>(count);
  }
  return limits;
}

void read_deadline(ConfigReader& reader, std::string_view key, Duration& timeout) {
  reader.read_ms(key, timeout, -1, INT32_MAX);
  timeout = std::max(timeout, Duration::zero());
}

}  // namespace

ClientLimits read_client_limits(ConfigReader& reader, size_t connections_per_ip) {
  ClientLimits limits;
  limits.connections_by_host = read_connection_overrides(reader);
  if (connections_per_ip == 0 && limits.connections_by_host.empty()) {
    reader.fail("max.connections.per.ip",
                absl::StrCat("no client could connect; list the allowed hosts in ", kOverridesKey));
  }
  limits.request_bytes_per_ip = reader.number("queued.max.request.bytes.per.ip", -1, -1, INT64_MAX);
  read_deadline(reader, "socket.request.receive.timeout.ms", limits.receive_timeout);
  read_deadline(reader, "socket.response.send.timeout.ms", limits.send_timeout);
  return limits;
}

}  // namespace barnabas::broker
