// The clients in a broker's /metrics.

#pragma once

#include "broker/clients/client_table.h"
#include "broker/clients/telemetry.h"
#include "common/metrics/metrics.h"

namespace barnabas::clients {

// Pushed metrics are summed up by user, client id and name. Further combinations are left out.
inline constexpr size_t kMaxExportedClientMetrics = 5000;

void collect_clients(ClientTable& table, const Telemetry& telemetry, Exposition& into);

}  // namespace barnabas::clients
