#include "broker/config/client_limits.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "common/config/host_limits.h"

namespace barnabas::broker {

metadata::ClientLimits read_client_limits(ConfigReader& reader, size_t connections_per_ip) {
  metadata::ClientLimits limits;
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
  reader.read_all(limits);
  limits.receive_timeout = std::max(limits.receive_timeout, Duration::zero());
  limits.send_timeout = std::max(limits.send_timeout, Duration::zero());
  return limits;
}

}  // namespace barnabas::broker
