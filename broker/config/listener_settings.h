// A broker's listeners, its metrics address and what it advertises.

#pragma once

#include "broker/config/config.h"
#include "common/config/config_reader.h"

namespace barnabas::broker {

void read_listener_settings(ConfigReader& reader, BrokerConfig& out);
// Needs the listeners.
void read_sasl(ConfigReader& reader, BrokerConfig& out);

}  // namespace barnabas::broker
