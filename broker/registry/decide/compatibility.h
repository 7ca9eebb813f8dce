// Applies a subject's compatibility level to a new schema.

#pragma once

#include <absl/status/statusor.h>

#include <optional>
#include <string>
#include <vector>

#include "broker/registry/decide/candidate.h"

namespace barnabas::registry {

// The breaks with the newest version that has any, as sentences. Empty if it is compatible.
using Incompatibilities = absl::StatusOr<std::vector<std::string>>;

// Compares with the live versions that the level selects.
Incompatibilities find_incompatibilities(const Environment& env, Loader& loader,
                                         const Candidate& candidate, const Parsed& parsed);

// Compares with version `number`, or without one as a registration would. A subject that has no
// live version accepts every schema, unless `number` names a version.
Incompatibilities test_compatibility(const Environment& env, const std::string& subject,
                                     std::optional<int32_t> number, const Submission& submission);

}  // namespace barnabas::registry
