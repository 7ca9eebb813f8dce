// Reaches the active controller through a broker's Kafka port (kafka/extensions/admin_relay.h).

#pragma once

#include <absl/status/statusor.h>

#include <memory>

#include "client/admin_client.h"
#include "client/connection/connection_settings.h"

namespace barnabas::client {

// Whether only brokers can check this login: Kerberos, or a delegation token.
bool needs_relay(const ConnectionSettings& settings);

// For settings whose controllers are guessed. Returns nullptr if `direct`, a client of those
// controllers, should be used.
std::unique_ptr<Relay> choose_relay(const ConnectionSettings& settings, AdminClient& direct,
                                    Milliseconds timeout);

// A connected relay to the cluster of `settings.bootstrap`, whatever runs on this machine.
// kUnimplemented: its brokers relay no admin requests.
absl::StatusOr<std::unique_ptr<Relay>> connect_relay(const ConnectionSettings& settings,
                                                     Milliseconds timeout);

}  // namespace barnabas::client
