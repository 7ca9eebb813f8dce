// Registers or imports a schema as a version of a subject.

#pragma once

#include <absl/status/statusor.h>

#include <string>

#include "broker/registry/decide/candidate.h"

namespace barnabas::registry {

// Returns the version as the store will hold it. A known schema needs no records, in any mode.
absl::StatusOr<Decision<Version>> register_schema(const Environment& env,
                                                  const std::string& subject,
                                                  const Submission& submission);

}  // namespace barnabas::registry
