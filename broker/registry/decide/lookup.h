// Finds versions for reads.
//
// A client that knows nothing of contexts can still read from them: if the default context has no
// match for a subject, the visible subjects with the same name in other contexts are tried.

#pragma once

#include <absl/status/statusor.h>

#include <string>

#include "broker/registry/decide/candidate.h"

namespace barnabas::registry {

using Found = absl::StatusOr<const Version*>;

// Only in `subject` itself. `number` may be kLatest.
Found find_own_version(const Store& store, const std::string& subject, int32_t number,
                       bool with_deleted);

Found find_version(const Environment& env, const std::string& subject, int32_t number,
                   bool with_deleted);
Found find_schema(const Environment& env, const std::string& subject, const Submission& submission,
                  bool with_deleted);
// The newest version whose metadata has all of `wanted`.
Found find_by_metadata(const Environment& env, const std::string& subject, const Properties& wanted,
                       bool with_deleted);

// These also find soft-deleted versions, and need one of the schema's subjects to be visible.
// `subject` selects the context, and may be empty or name a context.
Found find_id(const Environment& env, const std::string& subject, int32_t id);
Found find_guid(const Environment& env, const std::string& guid);

}  // namespace barnabas::registry
