// Reads the JSON bodies of requests. Unknown and null fields are ignored, because clients send
// both.

#pragma once

#include <absl/status/status.h>

#include <string_view>

#include "broker/registry/rest/routes.h"

namespace barnabas::registry {

absl::Status read_body(Body kind, std::string_view text, const Limits& limits,
                       Arguments& arguments);

}  // namespace barnabas::registry
