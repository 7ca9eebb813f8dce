// The follower: checks and appends entries, acknowledges durable ones, and installs snapshots.

#include <glog/logging.h>

#include <algorithm>

#include "common/probe.h"
#include "raft/core/core.h"

namespace barnabas::raft {
namespace {

bool names_voters(const ConfigurationAt& at) {
  INJECTED_BUG("raft: snapshot without configuration", return false);
  return !at.configuration.voters.empty();
}

}  // namespace

// The prefix that matches the leader's log and is on this node's disk. A follower never
// acknowledges more, even for an empty or repeated request (P15).
LogIndex Core::acknowledgeable() const {
  INJECTED_BUG("raft: acknowledges before the sync", return verified_);
  INJECTED_BUG("raft: acknowledges an unverified tail", return log_.durable());
  return std::min(verified_, log_.durable());
}

void Core::acknowledge() {
  if (role_ != Role::kFollower || !leader_.has_value()) return;
  send(*leader_, AppendReply{true, acknowledgeable(), {}, {}});
}

void Core::handle(const Message& message, const AppendRequest& request) {
  heard_leader(message.from);
  if (installing_) return;
  // Entries up to the commit index are the same on every node, so they are skipped unchecked.
  size_t skip = 0;
  EntryId previous = request.previous;
  while (previous.index < commit_ && skip < request.entries.size()) {
    previous = request.entries[skip].id();
    ++skip;
  }
  if (!log_.matches(previous) && previous.index > commit_) {
    refuse_append(message, request);
    return;
  }
  CHECK(previous.index < log_.base().index || log_.matches(previous))
      << "I4: a leader's committed entry at " << previous.index << " is another one here";
  bool appended = false;
  for (; skip < request.entries.size(); ++skip) {
    const Entry& entry = request.entries[skip];
    if (entry.index <= log_.last_index()) {
      if (log_.matches(entry.id())) continue;
      CHECK(entry.index > commit_) << "I14: a leader asks to replace committed entries";
      const LogIndex keep{entry.index.value() - 1};
      log_.truncate_above(keep);
      if (history_.latest().index > keep) {
        reached("raft: a change of the voters was undone");
        history_.truncate_above(keep);
        out_->configured = true;
      }
      verified_ = std::min(verified_, keep);
      out_->truncate_above = keep;
    }
    log_.append(entry);
    if (entry.configures) configure(entry);
    out_->append.push_back(entry);
    appended = true;
  }
  const LogIndex last =
      request.entries.empty() ? request.previous.index : request.entries.back().index;
  verified_ = std::max(verified_, last);
  leader_has_committed(request.commit, request.receiver_boot);
  commit_to(std::min(request.commit, verified_));
  if (appended) {
    if (!unsynced_since_.has_value()) unsynced_since_ = now_;
    INJECTED_BUG("raft: acknowledges before the sync", acknowledge());
  } else {
    acknowledge();
  }
}

void Core::refuse_append(const Message& message, const AppendRequest& request) {
  const EntryId hint = log_.find_conflict_by_term(request.previous.index, request.previous.term);
  send(message.from, AppendReply{false, {}, request.previous.index, hint});
}

void Core::handle(const Message& message, const Heartbeat& heartbeat) {
  heard_leader(message.from);
  leader_has_committed(heartbeat.commit, heartbeat.receiver_boot);
  commit_to(std::min(heartbeat.commit, verified_));
  if (heartbeat.round != 0) {
    send(message.from, HeartbeatReply{heartbeat.round, acknowledgeable()});
  }
}

void Core::commit_to(LogIndex index) { commit_ = std::max(commit_, index); }

void Core::handle(const Message& message, const SnapshotOffer& offer) {
  heard_leader(message.from);
  if (installing_) return;
  const bool have = offer.last.index <= commit_ || log_.matches(offer.last);
  if (have) {
    // A snapshot holds committed entries only, so this much of the log agrees with it.
    verified_ = std::max(verified_, offer.last.index);
    commit_to(offer.last.index);
    acknowledge();
    return;
  }
  out_->fetch = SnapshotFetch{message.from, offer};
}

// The sender and any later offers do not matter, because a snapshot holds only committed entries.
void Core::on(SnapshotArrived event) {
  if (role_ == Role::kLeader || event.snapshot.last.index <= commit_) return;
  if (log_.matches(event.snapshot.last)) {
    verified_ = std::max(verified_, event.snapshot.last.index);
    commit_to(event.snapshot.last.index);
    acknowledge();
    return;
  }
  installing_ = true;
  out_->install = event.snapshot;
}

void Core::on(SnapshotInstalled event) {
  CHECK(installing_);
  installing_ = false;
  log_.restart_behind(event.snapshot.last);
  const bool tells = names_voters(event.snapshot.configuration);
  history_.restart_behind(tells ? event.snapshot.configuration
                                : ConfigurationAt{LogIndex{0}, options_.configuration});
  out_->configured = true;
  commit_ = event.snapshot.last.index;
  applying_ = commit_;
  applied_ = commit_;
  verified_ = commit_;
  snapshot_ = event.snapshot;
  unsynced_since_.reset();
  remember_voters();
  acknowledge();
}

void Core::leader_has_committed(LogIndex commit, uint64_t receiver_boot) {
  if (receiver_boot == 0 || receiver_boot != options_.boot) return;
  leader_commit_ = commit;
  if (hard_.abstaining && !abstain_until_.has_value()) abstain_until_ = commit;
}

// Abstention ends once this node has verified and synced everything that the current leader had
// committed, in its own term, when it learned of this restart. That covers all earlier terms. Later
// commits do not rely on this node's acknowledgements from before the restart, because the leader
// discards those. A weaker condition would be safe only if the lost tail were from earlier terms.
void Core::end_abstention() {
  if (!hard_.abstaining) return;
  INJECTED_BUG("raft: whole before it has what it lost", abstain_until_ = commit_);
  if (role_ == Role::kLeader) {
    if (commit_ < term_start_ || log_.durable() < commit_) return;
  } else {
    if (!leader_.has_value() || !abstain_until_.has_value() || acknowledgeable() < *abstain_until_)
      return;
    const bool own_term = log_.term_at(*abstain_until_) == hard_.term;
    abstain_until_.reset();  // the leader's next message sets a new target if needed
    if (!own_term) return;
  }
  HardState state = hard_;
  state.abstaining = false;
  set_hard_state(state);
}

}  // namespace barnabas::raft
