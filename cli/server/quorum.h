// Chooses a controller's voters when controller.quorum.voters is not set.
//
//   the directory remembers voters                          those
//   it was formatted with --no-initial-controllers          ask the bootstrap servers
//   initial.controllers names this controller               those
//   there is no bootstrap server but this controller        this controller alone
//   otherwise                                               ask the bootstrap servers

#pragma once

#include <absl/status/statusor.h>

#include "cli/server/layout.h"
#include "controller/server/bootstrap.h"
#include "controller/server/config.h"

namespace barnabas::cli::server {

// The address at which other nodes reach this controller. `known` may have an entry for it.
Endpoint controller_address(const NodeLayout& layout, const controller::VoterAddresses& known);

// Empty: ask the bootstrap servers. May look up a host name.
controller::VoterAddresses choose_voters(const NodeLayout& layout,
                                         const controller::Bootstrap& stored);

// Asks each bootstrap server once. Returns the voters of a formed cluster, and this controller.
absl::StatusOr<controller::VoterAddresses> ask_for_voters(
    const NodeLayout& layout, const controller::ControllerConfig& config);

}  // namespace barnabas::cli::server
