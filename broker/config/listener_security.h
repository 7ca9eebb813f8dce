// The TLS settings of a broker's listeners, and the choice of the inter-broker listener.

#pragma once

#include "broker/config/config.h"
#include "common/config/config_reader.h"

namespace barnabas::broker {

// After `config.listeners` has been read.
void read_listener_security(ConfigReader& reader, BrokerConfig& config);

}  // namespace barnabas::broker
