// Raises conditions for listener settings that make replication insecure or impossible.

#pragma once

#include "broker/config/config.h"
#include "common/metrics/conditions.h"

namespace barnabas::broker {

SecurityProtocol inter_broker_protocol(const BrokerConfig& config);

// These conditions follow from the settings alone, so they hold until a restart.
void raise_listener_conditions(const BrokerConfig& config, Conditions& conditions);

}  // namespace barnabas::broker
