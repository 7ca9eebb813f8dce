// Charges a thread's time to a client's request_percentage.

#pragma once

#include "broker/api/request.h"
#include "broker/quota/client_throttle.h"

namespace barnabas::api {

// On the connection's loop.
inline void charge_request_time(const ConnectionFacts& connection, Duration took) {
  if (connection.throttle == nullptr) return;
  connection.throttle->charge(metadata::kRequestQuota, std::chrono::duration<double>(took).count(),
                              connection.loop->now());
}

}  // namespace barnabas::api
