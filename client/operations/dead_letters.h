// Prepares the redrive of a share group's dead letters, and writes its report as JSON.

#pragma once

#include <optional>

#include "client/operations/share_groups.h"
#include "client/share/redrive.h"

namespace barnabas::client {

// Fills in the dead letter topic, unless it is given, and the group's topics.
Result<void> complete_redrive_options(ShareContext& shares, RedriveOptions& options);
Json redrive_json(const RedriveOptions& options, const RedriveReport& report);

}  // namespace barnabas::client
