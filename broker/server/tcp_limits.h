// Applies the limits on slow clients to the TCP transport, and exports their effect as metrics.

#pragma once

#include "common/metrics/conditions.h"
#include "common/metrics/metrics.h"
#include "common/net/tcp.h"
#include "metadata/settings/broker_settings.h"

namespace barnabas::broker {

// `tcp.max_unfinished_bytes` must be set. Blocks while host names are resolved.
void apply_client_limits(const metadata::ClientLimits& limits, TcpOptions& tcp,
                         Conditions& conditions);

void collect_tcp_stats(const TcpStats& stats, Exposition& into);

}  // namespace barnabas::broker
