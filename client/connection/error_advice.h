// The usual cause and remedy of each Kafka error code, for error reports and `barnabas explain`.

#pragma once

#include <span>

#include "client/connection/exit_code.h"
#include "kafka/errors.h"

namespace barnabas::client {

struct ErrorAdvice {
  kafka::ErrorCode code;
  ExitCode exit;
  const char* cause;
  const char* next;  // "%s" is the topic or group in question
};

// Every code there is, but 0; in ascending order.
std::span<const ErrorAdvice> all_error_advice();
// nullptr for what is no code.
const ErrorAdvice* error_advice(kafka::ErrorCode code);

}  // namespace barnabas::client
