// Waits for moves, and reports their progress on stderr.

#pragma once

#include <absl/functional/function_ref.h>

#include <cstdint>
#include <optional>
#include <string>

#include "cli/framework/command.h"
#include "client/operations/move_requests.h"

namespace barnabas::cli {

inline client::MoveRequests move_requests(const Context& context) {
  return {context.client, context.patience, context.common.timeout};
}

// Prints the problems. Returns 0 or the exit code.
int report_refusals(const Output& output, const Result<client::SubmittedMoves>& submitted);

struct Remaining {
  bool done = false;
  int64_t count = 0;
  int64_t bytes = 0;
  std::string blocked = {};  // one partition that cannot proceed, and why
  Result<void> result = {};  // ends the wait
};

// The moves in a list.
Remaining remaining_moves(const proto::ListReassignmentsAnswer& list);

struct Waiting {
  std::string tried;  // completes "could not ..."
  const char* one;    // what Remaining::count counts
  const char* many;
  std::string resume;  // the command that waits again
};

// Calls `poll` until the moves are done. Gives up after --timeout if that was given, or when the
// `server` ("broker" or "controller") does not respond for a minute. The moves continue in either
// case.
Result<void> wait_with_progress(const Context& context, const Waiting& waiting,
                                const std::string& server,
                                absl::FunctionRef<Result<Remaining>()> poll);

// The same for reassignments: lists them until `measure` says that they are done, or fails.
Result<void> wait_for_moves(
    const Context& context, proto::ListReassignmentsRequest request, const Waiting& waiting,
    absl::FunctionRef<Result<Remaining>(const proto::ListReassignmentsAnswer&)> measure);

}  // namespace barnabas::cli
