// Reaches the active controller through a broker's Kafka port (kafka/extensions/admin_relay.h).

#pragma once

#include <memory>

#include "client/admin_client.h"
#include "client/connection/connection_settings.h"

namespace barnabas::client {

// For settings whose controllers are guessed. Returns nullptr if `direct`, a client of those
// controllers, should be used.
std::unique_ptr<Relay> choose_relay(const ConnectionSettings& settings, AdminClient& direct,
                                    Milliseconds timeout);

}  // namespace barnabas::client
