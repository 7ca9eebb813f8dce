// Looks for a foreign registry that runs on this cluster: it asks every group coordinator for a
// group in which such a registry elects its writer.

#pragma once

#include <absl/functional/any_invocable.h>
#include <absl/status/statusor.h>

#include <optional>
#include <string>

#include "broker/registry/log/parts.h"

namespace barnabas::registry {

inline constexpr Duration kSearchLimit = std::chrono::seconds(3);

// Call it on the registry's loop. `done` runs there, with the name of that group, or with an error
// if a coordinator has not responded.
using OtherRegistry = absl::StatusOr<std::optional<std::string>>;
void find_other_registry(const LogParts& parts, absl::AnyInvocable<void(OtherRegistry)> done);

}  // namespace barnabas::registry
