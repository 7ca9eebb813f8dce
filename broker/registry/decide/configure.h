// Configs and modes. `subject` may also name a context (names.h). A subject inherits from its
// context, and a context from the global one, but not from the default one.

#pragma once

#include <absl/status/statusor.h>

#include <string>

#include "broker/registry/decide/environment.h"

namespace barnabas::registry {

Config effective_config(const Store& store, const std::string& subject);
// READONLY_OVERRIDE also holds for subjects and contexts that have a mode of their own.
Mode effective_mode(const Store& store, const std::string& subject);

// Without `inherit`, these refuse if the subject has no setting of its own. The default and the
// global context always have one.
absl::StatusOr<Config> get_config(const Store& store, const std::string& subject, bool inherit);
absl::StatusOr<Mode> get_mode(const Store& store, const std::string& subject, bool inherit);

// Keeps the settings that `changes` lacks.
absl::StatusOr<Records> update_config(const Environment& env, const std::string& subject,
                                      const Config& changes);
// IMPORT needs a subject or context without live versions, or `force`.
absl::StatusOr<Records> set_mode(const Environment& env, const std::string& subject, Mode mode,
                                 bool force);

// These return the old setting.
absl::StatusOr<Decision<Config>> delete_config(const Environment& env, const std::string& subject);
absl::StatusOr<Decision<Mode>> delete_mode(const Environment& env, const std::string& subject);

}  // namespace barnabas::registry
