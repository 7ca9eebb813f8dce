#include "broker/server/tcp_limits.h"

#include <glog/logging.h>

#include <utility>

#include "common/config/host_limits.h"
#include "common/net/socket_address.h"

namespace barnabas::broker {

void apply_client_limits(const metadata::ClientLimits& limits, TcpOptions& tcp,
                         Conditions& conditions) {
  tcp.max_unfinished_bytes_per_ip = limits.request_bytes_per_ip > 0
                                        ? static_cast<size_t>(limits.request_bytes_per_ip)
                                        : tcp.max_unfinished_bytes / 2;
  tcp.receive_timeout = limits.receive_timeout;
  tcp.send_timeout = limits.send_timeout;
  conditions.set(Condition::kSettingNotEnforced, kHostLimitsKey, "");
  for (const auto& [host, count] : limits.connections_by_host) {
    const auto addresses = look_up_addresses({host, 0});
    if (!addresses.ok()) {
      const std::string warning =
          "an entry of max.connections.per.ip.overrides is NOT ENFORCED until it changes or the "
          "broker "
          "restarts: " +
          std::string(addresses.status().message());
      LOG(WARNING) << warning;
      conditions.set(Condition::kSettingNotEnforced, kHostLimitsKey, warning);
      continue;
    }
    for (const SocketAddress& address : *addresses) {
      tcp.max_connections_by_ip[address.endpoint().host] = count;
    }
  }
}

void collect_tcp_stats(const TcpStats& stats, Exposition& into) {
  for (const auto& [limit, count] :
       {std::pair{"max.connections", stats.over_max_connections},
        {"max.connections.per.ip", stats.over_max_connections_per_ip},
        {"max.unauthenticated.connections", stats.over_max_unauthenticated},
        {"socket.request.receive.timeout.ms", stats.receive_timeouts},
        {"socket.response.send.timeout.ms", stats.send_timeouts},
        {"queued.max.request.bytes", stats.stalled_with_memory}}) {
    into.counter("barnabas_connections_limited_total",
                 "Connections refused or closed, by the setting that limits them", count,
                 {{"limit", limit}});
  }
  into.counter(
      "barnabas_login_waits_total",
      "Connections that had to wait because max.unauthenticated.connections were logging in",
      stats.login_waits);
  into.gauge("barnabas_logins_waiting", "Connections that wait for their turn to log in",
             stats.waiting_logins);
  into.gauge("barnabas_request_memory_bytes", "Memory charged to partly received requests",
             stats.unfinished_bytes);
  into.counter("barnabas_request_memory_waits_total", "Requests that had to wait for memory",
               stats.memory_waits);
}

}  // namespace barnabas::broker
