// Requests to the controller about moves.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/framework/command.h"

namespace barnabas::cli {

// Repeats the request while the controller is busy, or still collects replica sizes.
Result<proto::AdminAnswer> call_when_ready(const Context& context,
                                           const proto::AdminRequest& request,
                                           const std::string& tried);

Result<proto::ListReassignmentsAnswer> list_moves(const Context& context,
                                                  const proto::ListReassignmentsRequest& request);

// Queues the moves, in as many requests as it takes, and prints those that are refused. Returns 0
// or the exit code.
int submit_moves(const Context& context, const std::vector<proto::Reassignment>& moves,
                 std::optional<int64_t> throttle);

// Requests that cancel the listed moves, or that keep their targets.
std::vector<proto::Reassignment> resubmissions(const proto::ListReassignmentsAnswer& list,
                                               bool cancel);

}  // namespace barnabas::cli
