// Forwards an admin request to the controller, and responds once this broker has applied the
// outcome. A client that creates a topic then finds it in the same broker's metadata.

#pragma once

#include <absl/functional/any_invocable.h>

#include <cstdint>
#include <string>

#include "broker/api/request.h"
#include "broker/api/services.h"
#include "kafka/errors.h"
#include "proto/admin.pb.h"

namespace barnabas::api {

struct Forwarded {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;  // for the whole request
  std::string message;
  proto::AdminAnswer answer;
};

// The backoff after THROTTLING_QUOTA_EXCEEDED. Without one, clients retry at once.
inline int32_t throttle_ms(kafka::ErrorCode error) {
  return error == kafka::ErrorCode::kThrottlingQuotaExceeded ? 1000 : 0;
}

// For the APIs whose requests have no timeout.
inline constexpr int32_t kForwardTimeoutMs = 30'000;

// `done` runs on the connection's loop. `timeout_ms` is the client's own.
void forward(Services& services, const Request& request, proto::AdminRequest message,
             int32_t timeout_ms, absl::AnyInvocable<void(Forwarded)> done);

}  // namespace barnabas::api
