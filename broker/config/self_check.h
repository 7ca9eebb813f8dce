// Checks a broker's advertised addresses when it starts to serve. The most common beginner mistake
// is an address that only the broker's own machine can use. Each finding is only a logged warning,
// because an address that looks wrong here may be correct behind a proxy.

#pragma once

#include <string>
#include <vector>

#include "broker/config/config.h"
#include "common/executor.h"
#include "common/transport.h"

namespace barnabas::broker {

// The warnings that follow from the settings alone.
std::vector<std::string> advertised_address_warnings(const BrokerConfig& config);

// Logs advertised_address_warnings(), and tries on `loop` to connect to each address of
// advertised.listeners.
void check_advertised(const BrokerConfig& config, Transport& transport, Executor& loop);

}  // namespace barnabas::broker
