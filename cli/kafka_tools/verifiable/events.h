// The JSON lines of the verifiable clients.

#pragma once

#include <absl/time/clock.h>

#include <ostream>

#include "cli/output/json_text.h"

namespace barnabas::cli::kafka_tools {

inline void print_event(std::ostream& out, const char* name, const Json& fields = Json::object()) {
  Json event{{"timestamp", absl::ToUnixMillis(absl::Now())}, {"name", name}};
  event.update(fields);
  out << json_text(event) << std::endl;
}

}  // namespace barnabas::cli::kafka_tools
