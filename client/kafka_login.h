// SASL for librdkafka handles.

#pragma once

#include <librdkafka/rdkafka.h>

#include "client/kafka_client.h"

namespace barnabas::client {

// Before anything else: refuses a delegation token, and makes the Kerberos ticket available to
// librdkafka through this process's environment.
Result<void> prepare_login(const ConnectionSettings& settings);
// Returns the properties to set, and with OAUTHBEARER adds the callback that supplies tokens. All
// handles of a process share one token source.
Properties configure_login(const ConnectionSettings& settings, rd_kafka_conf_t* conf);
// After rd_kafka_new(). Without Cyrus SASL's Kerberos module, librdkafka would only time out.
Result<void> check_kerberos_module(const ConnectionSettings& settings);
// After rd_kafka_new(): lets the callback run while the caller does not poll.
void start_token_refresh(const ConnectionSettings& settings, rd_kafka_t* handle);

}  // namespace barnabas::client
