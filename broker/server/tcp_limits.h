// Applies the limits on slow clients to the TCP transport, and exports their effect as metrics.

#pragma once

#include "broker/config/client_limits.h"
#include "common/metrics/conditions.h"
#include "common/metrics/metrics.h"
#include "common/net/tcp.h"

namespace barnabas::broker {

// `tcp.max_unfinished_bytes` must be set. Blocks while host names are resolved.
void apply_client_limits(const ClientLimits& limits, TcpOptions& tcp, Conditions& conditions);

void collect_tcp_stats(const TcpStats& stats, Exposition& into);

}  // namespace barnabas::broker
