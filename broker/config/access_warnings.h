// Warns about authorizer settings with which a cluster cannot work.

#pragma once

#include "broker/config/config.h"
#include "common/config/config_reader.h"

namespace barnabas::broker {

void warn_if_replication_is_denied(ConfigReader& reader, const BrokerConfig& config);

}  // namespace barnabas::broker
