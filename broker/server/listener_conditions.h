// What a broker's listeners mean for the security of replication.

#pragma once

#include "broker/config/config.h"
#include "common/metrics/conditions.h"

namespace barnabas::broker {

SecurityProtocol inter_broker_protocol(const BrokerConfig& config);

// Those that follow from the settings alone, and so hold until a restart.
void raise_listener_conditions(const BrokerConfig& config, Conditions& conditions);

}  // namespace barnabas::broker
