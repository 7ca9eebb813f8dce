// Terms, elections and stepping down.

#include <glog/logging.h>

#include "common/probe.h"
#include "raft/core/core.h"

namespace barnabas::raft {

Duration Core::ordinary_timeout() {
  const Duration spread = options_.election_timeout_max - options_.election_timeout_min;
  return options_.election_timeout_min +
         Duration{random_->below(static_cast<uint64_t>(spread.count()) + 1)};
}

// A short random timeout while staggered attempts remain (S7). A candidate gets at least a full
// stagger, because the votes must reach the disks of a majority.
Duration Core::retry_timeout() {
  if (staggered_left_ <= 0) return ordinary_timeout();
  --staggered_left_;
  const auto scale = static_cast<uint64_t>(options_.stagger.count());
  if (role_ == Role::kCandidate) return options_.stagger + Duration{random_->below(2 * scale + 1)};
  return options_.stagger / 5 + Duration{random_->below(scale + 1)};
}

void Core::hasten_election() {
  staggered_left_ = options_.staggered_attempts;
  const auto scale = static_cast<uint64_t>(options_.stagger.count());
  election_at_ = now_ + Duration{random_->below(scale + 1)};
}

// Leader stickiness: a live leader, and the followers that hear from it, refuse to vote (P3-P5).
// When the leader's link to a follower closes, stickiness ends for that follower only (S7).
bool Core::sticky() const {
  if (role_ == Role::kLeader) return true;  // check-quorum deposes an isolated leader
  return leader_.has_value() && !leader_link_closed_ &&
         now_ - leader_heard_ < options_.election_timeout_min;
}

bool Core::log_is_up_to_date(const EntryId& last) const {
  INJECTED_BUG("raft: ignores the log when voting", return true);
  const EntryId own = log_.last();
  return last.term != own.term ? last.term > own.term : last.index >= own.index;
}

bool Core::own_disk_hangs() const {
  return unsynced_since_.has_value() && now_ - *unsynced_since_ > options_.election_timeout_max;
}

// Two kinds of non-voter may also campaign. A node whose removal may be uncommitted can be the only
// one with an entry that the others need to elect a leader (Raft dissertation, figure 4.6). A node
// that refused a pre-vote to a less up-to-date log can never grant that vote, which may be needed.
bool Core::may_campaign() const {
  if (configuration().contains(options_.self)) return true;
  if (refused_stale_candidate_at_.has_value() &&
      now_ - *refused_stale_candidate_at_ <= 2 * options_.election_timeout_max) {
    return true;
  }
  return change_pending() && history_.before_latest().configuration.contains(options_.self);
}

// The peers whose votes may be needed. votes.h explains those outside the current configuration.
std::vector<VoterId> Core::electorate() const {
  Configuration all = configuration();
  if (change_pending()) all = all.together_with(history_.before_latest().configuration);
  all = all.together_with(votes_.also_needed());
  std::vector<VoterId> out;
  for (const auto& [voter, endpoint] : all.voters) {
    if (voter != options_.self) out.push_back(voter);
  }
  return out;
}

void Core::ask_electorate() {
  for (const VoterId& voter : electorate()) {
    if (!votes_.ask(voter)) continue;
    if (role_ == Role::kPreCandidate) {
      send(voter, PreVoteRequest{hard_.term.next(), log_.last()});
    } else {
      send(voter, VoteRequest{log_.last(), is_transfer_election_});
    }
  }
}

// Voters named by a conditional vote are asked in the same term: they may have the lost entries.
void Core::count(const VoterId& voter, bool granted, bool conditional,
                 const RememberedVoters& remembered) {
  votes_.record(voter, granted, conditional);
  if (conditional && !has_settled(remembered.newest) && votes_.also_need(remembered.voters)) {
    reached("raft: a conditional vote named who is needed");
    out_->configured = true;
  }
  if (!won()) {
    ask_electorate();
  } else if (role_ == Role::kPreCandidate) {
    campaign(false);
  } else {
    become_leader();
  }
}

bool Core::won() const {
  return votes_.won(configuration(),
                    change_pending() ? history_.before_latest().configuration : configuration());
}

void Core::start_pre_vote() {
  if (!may_campaign() || installing_ || own_disk_hangs()) {
    election_at_ = now_ + ordinary_timeout();
    return;
  }
  role_ = Role::kPreCandidate;
  leader_.reset();
  election_at_ = now_ + retry_timeout();
  votes_.clear();
  count(options_.self, true, hard_.abstaining, remembered());
}

void Core::campaign(bool transfer) {
  if (!configuration().contains(options_.self)) reached("raft: one that is leaving campaigns");

  HardState state = hard_;
  state.term = hard_.term.next();
  state.vote = options_.self;
  set_hard_state(state);
  role_ = Role::kCandidate;
  is_transfer_election_ = transfer;
  leader_.reset();
  verified_ = commit_;
  abstain_until_.reset();
  votes_.clear();
  election_at_ = now_ + retry_timeout();
  ask_electorate();
}

void Core::become_follower(Term term, std::optional<VoterId> leader) {
  if (role_ == Role::kLeader) end_leadership();
  if (term > hard_.term) {
    HardState state = hard_;
    state.term = term;
    state.vote.reset();
    set_hard_state(state);
    abstain_until_.reset();
  }
  role_ = Role::kFollower;
  // Only the committed entries are known to be in every later leader's log.
  verified_ = commit_;
  votes_.clear();
  leader_ = leader;
  leader_heard_ = now_;
  leader_link_closed_ = false;
  election_at_ = now_ + (leader.has_value() ? ordinary_timeout() : retry_timeout());
}

void Core::heard_leader(const VoterId& leader) {
  CHECK(role_ != Role::kLeader) << "I1: two leaders in term " << hard_.term;
  CHECK(!leader_.has_value() || *leader_ == leader) << "I1: two leaders in term " << hard_.term;
  role_ = Role::kFollower;
  leader_ = leader;
  leader_heard_ = now_;
  leader_link_closed_ = false;
  staggered_left_ = 0;
  refused_stale_candidate_at_.reset();
  election_at_ = now_ + ordinary_timeout();
}

void Core::become_leader() {
  CHECK(hard_ == durable_hard_) << "leads without a durable vote";
  role_ = Role::kLeader;
  leader_ = options_.self;
  staggered_left_ = 0;
  votes_.clear();
  reads_ = Reads();
  ready_ = false;
  uncommitted_bytes_ = 0;
  uncommitted_.clear();
  progress_.clear();
  for (const auto& [voter, endpoint] : configuration().voters) {
    if (voter != options_.self) progress_.emplace(voter, Progress(log_.last_index(), now_));
  }
  heartbeat_at_ = now_ + options_.heartbeat;
  quorum_at_ = now_ + options_.election_timeout_max;
  term_start_ = log_.last_index().next();
  append_own(Buffer(), false);  // the no-op commits earlier terms (P1) and announces the leader
  replicate_to_all();
  INJECTED_BUG("raft: decides before its own term is applied", ready_ = out_->ready = true);
}

void Core::end_leadership() {
  for (const uint64_t id : reads_.take_all()) out_->reads.push_back({id, false});
  progress_.clear();
  learner_.reset();
  departed_.clear();
  handover_.reset();
  ready_ = false;
  uncommitted_.clear();
  uncommitted_bytes_ = 0;
  out_->configured = true;
}

// A leader steps down if it has no working majority or its own disk hangs (S20).
void Core::check_quorum() {
  quorum_at_ = now_ + options_.heartbeat;
  size_t working = 0;
  for (const auto& [voter, endpoint] : configuration().voters) working += works(voter) ? 1 : 0;
  if (own_disk_hangs() || working < configuration().majority()) {
    reached("raft: a leader without a working majority steps down");
    out_->step_down_reason =
        own_disk_hangs() ? "a sync of its disk has taken longer than the election timeout"
                         : "no majority of the voters has responded within the election timeout";
    become_follower(hard_.term, std::nullopt);
    election_at_ = now_ + ordinary_timeout();
  }
}

void Core::handle(const Message& message, const PreVoteRequest& request) {
  const bool could = request.campaign > hard_.term && !sticky();
  const bool granted = could && log_is_up_to_date(request.last);
  if (could && !granted) refused_stale_candidate_at_ = now_;
  send(message.from, PreVoteReply{request.campaign, granted, hard_.abstaining, remembered()});
}

void Core::handle(const Message& message, const PreVoteReply& reply) {
  if (!reply.granted && message.term > hard_.term) {
    become_follower(message.term, std::nullopt);
    return;
  }
  if (role_ != Role::kPreCandidate || reply.campaign != hard_.term.next()) return;
  count(message.from, reply.granted, reply.conditional, reply.remembered);
}

void Core::handle(const Message& message, const VoteRequest& request) {
  bool free = !hard_.vote.has_value() || *hard_.vote == message.from;
  INJECTED_BUG("raft: votes twice", free |= role_ == Role::kFollower);
  const bool granted =
      free && role_ != Role::kLeader && !leader_.has_value() && log_is_up_to_date(request.last);
  INJECTED_BUG("raft: vote not persisted", {
    if (granted) {
      hard_.vote = message.from;
      durable_hard_ = hard_;
    }
  });
  if (granted && hard_.vote != message.from) {
    HardState state = hard_;
    state.vote = message.from;
    set_hard_state(state);
  }
  if (granted) election_at_ = now_ + ordinary_timeout();
  send(message.from, VoteReply{granted, hard_.abstaining, remembered()});
}

void Core::handle(const Message& message, const VoteReply& reply) {
  if (role_ != Role::kCandidate) return;
  INJECTED_BUG("raft: vote of an unknown directory counted", {
    for (const auto& [voter, endpoint] : configuration().voters) {
      if (voter.id == message.from.id) votes_.record(voter, reply.granted, reply.conditional);
    }
  });
  count(message.from, reply.granted, reply.conditional, reply.remembered);
}

// Accepted only from this node's current leader.
void Core::handle(const Message& message, const TimeoutNow&) {
  if (role_ != Role::kFollower || leader_ != message.from) return;
  if (!may_campaign() || installing_ || own_disk_hangs()) return;
  reached("raft: leadership was offered");
  campaign(true);
}

}  // namespace barnabas::raft
