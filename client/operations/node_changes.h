// The settings that only a broker itself can change or check: its log levels and its key stores.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/operations/configs.h"

namespace barnabas::client {

// One setting for each logger of the broker `node`.
Result<std::vector<Setting>> log_levels(WireCluster& brokers, const ConfigTarget& node);
// Whether the broker `node` must check the changes, because they give a listener another key store
// or trust store. A value can be removed without the broker, if that cannot be reached.
bool needs_broker(WireCluster& brokers, const ConfigTarget& node, const ConfigOptions& options);
// Sends the changes to the broker `node`.
Result<void> alter_at_broker(WireCluster& brokers, const ConfigTarget& node,
                             const ConfigOptions& options, const std::string& tried);

}  // namespace barnabas::client
