// Reads the settings that stop one slow or greedy client from starving the others.

#pragma once

#include <cstddef>

#include "common/config/config_reader.h"
#include "metadata/settings/broker_settings.h"

namespace barnabas::broker {

// `connections_per_ip` is the value of max.connections.per.ip.
metadata::ClientLimits read_client_limits(ConfigReader& reader, size_t connections_per_ip);

}  // namespace barnabas::broker
