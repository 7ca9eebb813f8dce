// Keeps librdkafka within one cluster (connection/cluster_pin.h). It does not compare cluster ids,
// so each address gets a connection of our own before librdkafka may connect to it.

#pragma once

#include <librdkafka/rdkafka.h>

#include <optional>

#include "client/connection/connection_settings.h"

namespace barnabas::client {

// For our own connections beside librdkafka's, which `client list` should not show as the user's.
inline ConnectionSettings for_checks(ConnectionSettings settings) {
  settings.client_id = "barnabas-check";
  return settings;
}

// Adds the check to `conf`, and runs it on the brokers that respond at once. Fails if one of them
// belongs to another cluster. All handles of a process use the settings of the last call.
Result<void> check_cluster_of_brokers(const ConnectionSettings& settings, rd_kafka_conf_t* conf);

}  // namespace barnabas::client
