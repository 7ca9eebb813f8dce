// Requests to the controller about moves.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/admin_client.h"

namespace barnabas::client {

struct SubmittedMoves {
  std::vector<proto::Reassignment> moves;
  std::vector<Problem> problems = {};  // of the first refusals, and of a request that failed
  int unshown = 0;                     // further refusals
  bool some_accepted = false;
};

class MoveRequests {
 public:
  MoveRequests(AdminClient& client, const Patience& patience, Milliseconds timeout)
      : client_(client), patience_(patience), timeout_(timeout) {}

  // Repeats the request while the controller is busy, or still collects replica sizes.
  Result<proto::AdminAnswer> call_when_ready(const proto::AdminRequest& request,
                                             const std::string& tried) const;
  Result<proto::ListReassignmentsAnswer> list(const proto::ListReassignmentsRequest& request) const;
  // Queues the moves, in as many requests as it takes.
  SubmittedMoves submit(std::vector<proto::Reassignment> moves,
                        std::optional<int64_t> throttle) const;

 private:
  AdminClient& client_;
  const Patience& patience_;
  Milliseconds timeout_;
};

// Requests that cancel the listed moves, or that keep their targets.
std::vector<proto::Reassignment> resubmissions(const proto::ListReassignmentsAnswer& list,
                                               bool cancel);

}  // namespace barnabas::client
