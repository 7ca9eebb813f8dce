#include "raft/node/pending_requests.h"

#include <glog/logging.h>

#include <utility>

namespace barnabas::raft {

void PendingRequests::propose(std::string payload, Node::Proposed done) {
  if (!leadership_.is_leading()) {
    done(absl::UnavailableError("not the leader"));
    return;
  }
  undecided_.push_back([done = std::move(done), latency = commit_latency_, begun = clock_.now(),
                        &clock = clock_](absl::StatusOr<LogIndex> result) mutable {
    if (result.ok()) latency->add((clock.now() - begun).count());
    done(std::move(result));
  });
  driver_.feed(Propose{Buffer::own(std::move(payload))});
}

void PendingRequests::read_index(Node::ReadReady done) {
  if (!leadership_.is_leading()) {
    done(absl::UnavailableError("not the leader"));
    return;
  }
  const uint64_t id = ++last_read_;
  reads_[id] = std::move(done);
  driver_.feed(ReadAsked{id});
}

void PendingRequests::proposed(const absl::StatusOr<LogIndex>& result) {
  CHECK(!undecided_.empty());
  Node::Proposed done = std::move(undecided_.front());
  undecided_.pop_front();
  if (result.ok()) {
    in_flight_[*result] = std::move(done);
  } else {
    driver_.defer(
        [done = std::move(done), why = result.status()]() mutable { done(std::move(why)); });
  }
}

void PendingRequests::applied(LogIndex last) {
  while (!in_flight_.empty() && in_flight_.begin()->first <= last) {
    auto proposal = in_flight_.extract(in_flight_.begin());
    driver_.defer(
        [done = std::move(proposal.mapped()), index = proposal.key()]() mutable { done(index); });
  }
}

void PendingRequests::read_finished(const ReadOutcome& outcome) {
  const auto found = reads_.find(outcome.id);
  if (found == reads_.end()) return;
  driver_.defer([done = std::move(found->second), confirmed = outcome.confirmed]() mutable {
    done(confirmed ? absl::OkStatus() : absl::UnavailableError("not the leader"));
  });
  reads_.erase(found);
}

void PendingRequests::leadership_ended() {
  for (auto& [index, done] : std::exchange(in_flight_, {})) {
    done(absl::AbortedError(
        "leadership ended while the entry was in flight; whether it is committed is not known"));
  }
}

void PendingRequests::core_stopped() {
  CHECK(in_flight_.empty());
  for (auto& [id, done] : std::exchange(reads_, {})) {
    done(absl::AbortedError("the Raft storage failed"));
  }
  for (Node::Proposed& done : std::exchange(undecided_, {})) {
    done(
        absl::AbortedError("the Raft storage failed; whether the entry is committed is not known"));
  }
}

}  // namespace barnabas::raft
