#include "broker/config/client_limits.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "common/config/host_limits.h"

namespace barnabas::broker {
namespace {

void read_deadline(ConfigReader& reader, std::string_view key, Duration& timeout) {
  reader.read_ms(key, timeout, -1, INT32_MAX);
  timeout = std::max(timeout, Duration::zero());
}

}  // namespace

ClientLimits read_client_limits(ConfigReader& reader, size_t connections_per_ip) {
  ClientLimits limits;
  const auto by_host = parse_host_limits(reader.text(kHostLimitsKey, ""));
  if (by_host.ok()) {
    limits.connections_by_host = *by_host;
  } else {
    reader.fail(kHostLimitsKey, std::string(by_host.status().message()));
  }
  if (connections_per_ip == 0 && limits.connections_by_host.empty()) {
    reader.fail(
        "max.connections.per.ip",
        absl::StrCat("no client could connect; list the allowed hosts in ", kHostLimitsKey));
  }
  limits.request_bytes_per_ip = reader.number("queued.max.request.bytes.per.ip", -1, -1, INT64_MAX);
  read_deadline(reader, "socket.request.receive.timeout.ms", limits.receive_timeout);
  read_deadline(reader, "socket.response.send.timeout.ms", limits.send_timeout);
  return limits;
}

}  // namespace barnabas::broker
