// Settings that stop one slow or greedy client from starving the others.

#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "common/clock.h"
#include "common/config/config_reader.h"

namespace barnabas::broker {

struct ClientLimits {
  std::map<std::string, size_t> connections_by_host;  // host name or address -> limit
  int64_t request_bytes_per_ip = -1;                  // -1: half of queued.max.request.bytes
  // Zero: no deadline.
  Duration receive_timeout{std::chrono::minutes(1)};
  Duration send_timeout{std::chrono::minutes(2)};
  friend bool operator==(const ClientLimits&, const ClientLimits&) = default;
};

// `connections_per_ip` is the value of max.connections.per.ip.
ClientLimits read_client_limits(ConfigReader& reader, size_t connections_per_ip);

}  // namespace barnabas::broker
