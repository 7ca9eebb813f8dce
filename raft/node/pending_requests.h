// Tracks proposals and reads from the call until their callback runs.

#pragma once

#include <absl/status/statusor.h>

#include <deque>
#include <map>
#include <memory>
#include <string>

#include "common/metrics/histogram.h"
#include "raft/node/core_driver.h"
#include "raft/node/leadership.h"
#include "raft/node/node.h"

namespace barnabas::raft {

class PendingRequests {
 public:
  PendingRequests(const Clock& clock, CoreDriver& driver, const Leadership& leadership)
      : clock_(clock), driver_(driver), leadership_(leadership) {}

  void propose(std::string payload, Node::Proposed done);
  void read_index(Node::ReadReady done);

  // Results from the core. Their callbacks are deferred until the step is over.
  void proposed(const absl::StatusOr<LogIndex>& result);
  void applied(LogIndex last);
  void read_finished(const ReadOutcome& outcome);

  // Fails the appended proposals at once.
  void leadership_ended();
  // Fails the remaining requests at once. Call after leadership_ended().
  void core_stopped();

  Histogram::Snapshot commit_latency() const { return commit_latency_->snapshot(); }

 private:
  const Clock& clock_;
  CoreDriver& driver_;
  const Leadership& leadership_;
  std::deque<Node::Proposed> undecided_;          // proposals on their way into the core
  std::map<LogIndex, Node::Proposed> in_flight_;  // appended, not applied
  std::map<uint64_t, Node::ReadReady> reads_;
  uint64_t last_read_ = 0;
  // Shared with proposals that are under way.
  const std::shared_ptr<Histogram> commit_latency_ = std::make_shared<Histogram>();
};

}  // namespace barnabas::raft
