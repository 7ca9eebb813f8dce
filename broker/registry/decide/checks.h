// The checks that several kinds of writes share.

#pragma once

#include <absl/status/status.h>

#include <string>

#include "broker/registry/decide/environment.h"

namespace barnabas::registry {

// Whether a new version or setting may be stored under this name of a subject or a context.
absl::Status check_name(const Environment& env, const std::string& subject);
absl::Status check_not_read_only(const Store& store, const std::string& subject);
absl::Status check_total_bytes(const Environment& env, size_t added);
// As check_limit(), for a limit that all clients share.
absl::Status check_capacity(const char* what, size_t amount, size_t limit);
absl::Status check_batch(const Limits& limits, const Records& records);

}  // namespace barnabas::registry
