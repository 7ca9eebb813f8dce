// Deletes versions, subjects and contexts.
//
//   [live] --soft deletion--> [hidden; the id still resolves] --permanent deletion--> gone
//
// A live version that refers to another one blocks both steps for it. A subject's config and mode
// are deleted with its last version.

#pragma once

#include <absl/status/statusor.h>

#include <string>
#include <vector>

#include "broker/registry/decide/environment.h"

namespace barnabas::registry {

// These return the deleted versions' numbers. `number` may be kLatest.
absl::StatusOr<Decision<int32_t>> delete_version(const Environment& env, const std::string& subject,
                                                 int32_t number, bool permanent);
absl::StatusOr<Decision<std::vector<int32_t>>> delete_subject(const Environment& env,
                                                              const std::string& subject,
                                                              bool permanent);

// `name` is the context's qualified name. It must have no versions. Its highest id remains.
absl::StatusOr<Records> delete_context(const Environment& env, const std::string& name);

}  // namespace barnabas::registry
