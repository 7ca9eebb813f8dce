// One voter's consensus state machine: (state, event, now) -> (state', effects).
//
//              timer / closed leader link
//   follower -------------------------> pre-candidate --majority would vote--> candidate
//      ^  ^                                  |                                    | majority votes
//      |  \------- a leader is heard --------/------------------------------------+
//      |                                                                          v
//      \---- higher term, no quorum within the election timeout, own disk ---- leader
//
// Upholds the consensus invariants I1-I21 under message loss, duplication, reordering and delay,
// and under crashes that lose unsynced data. The core owns no thread, clock, socket or file.
//
// The core never waits for the disk. This is safe because every message goes through send(), which
// delays it until the hard state is durable; acknowledgements cover only entries that AppendDone
// reported for the current log; the leader counts its own entries the same way (S4, P30); and an
// entry of an earlier term commits only together with one of the current term (P1).
//
// send() also makes RememberedVoters (message.h) durable before the node acknowledges the
// configuration entry. Normally the remembered voters follow the log, since an entry that a leader
// truncates was never committed. An abstaining node (S6) forgets no voter, because an entry that it
// acknowledged and then lost may still count.
//
// The voters are those of the newest configuration in the log, committed or not. A node answers a
// request whether or not the sender is in that configuration: a candidate counts only the votes of
// its own configuration, and followers of a live leader refuse to vote for other nodes (P5).

#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "common/clock.h"
#include "common/random.h"
#include "raft/core/configuration_history.h"
#include "raft/core/effects.h"
#include "raft/core/log_view.h"
#include "raft/core/progress.h"
#include "raft/core/quorum.h"
#include "raft/core/reads.h"
#include "raft/core/votes.h"

namespace barnabas::raft {

struct CoreOptions {
  VoterId self;
  Configuration configuration;  // the founding one
  uint64_t boot = 0;            // this voter's start count
  Duration heartbeat{std::chrono::milliseconds(200)};
  Duration election_timeout_min{std::chrono::milliseconds(800)};
  Duration election_timeout_max{std::chrono::milliseconds(1400)};
  // S7: after startup or a closed leader link, an election begins within `stagger`. It is retried
  // on that time scale `staggered_attempts` times before the normal election timeout applies.
  Duration stagger{std::chrono::milliseconds(50)};
  int staggered_attempts = 10;
  size_t max_append_bytes = size_t{1} << 20;
  InflightLimits inflight;
  size_t max_uncommitted_bytes = size_t{64} << 20;
  size_t max_entry_bytes = size_t{8} << 20;
  size_t max_apply_bytes = size_t{4} << 20;
  // A learner that is at most this many entries behind counts as caught up.
  int64_t max_learner_lag = 1000;
  Duration learner_patience{std::chrono::seconds(10)};  // longest time without progress
};

// State found at startup. Hard state and log are durable; `applied` is within the log (S4).
struct Recovered {
  HardState hard;
  LogShape log;
  LogIndex applied;
  std::optional<SnapshotOffer> snapshot;  // the newest that can be offered; covers log.base
  // Ascending: the configuration at log.base, unless it is the founding one, then those in the log.
  std::vector<ConfigurationAt> configurations = {};
};

// A non-voting member that the leader catches up before making it a voter.
struct Learner {
  VoterId voter;
  Endpoint endpoint;
  LogIndex round_end;  // the leader's last index when this catch-up round began
  Instant round_began;
};

class Core {
 public:
  Core(CoreOptions options, Recovered recovered, const EntrySource& source,
       std::unique_ptr<Random> random, Instant now);

  // Adds the effects of one event to `out`, which should be empty. Checks all local invariants.
  void step(Event event, Instant now, Effects& out);

  Role role() const { return role_; }
  Term term() const { return hard_.term; }
  const HardState& hard_state() const { return hard_; }
  std::optional<VoterId> leader() const { return leader_; }
  bool ready() const { return role_ == Role::kLeader && ready_; }
  LogIndex commit() const { return commit_; }
  // The last commit index received from a leader since this node started. May be beyond this log.
  std::optional<LogIndex> leader_commit() const { return leader_commit_; }
  LogIndex applied() const { return applied_; }
  const LogView& log() const { return log_; }
  // The log is known to match the current leader's up to this index.
  LogIndex verified() const { return verified_; }
  // Leader only: the other voters, the learner and, for a while, removed voters.
  const std::map<VoterId, Progress>& progress() const { return progress_; }
  const ConfigurationHistory& configurations() const { return history_; }
  const Configuration& configuration() const { return history_.latest().configuration; }
  const std::optional<Learner>& learner() const { return learner_; }
  // Leader only: the learner or a working follower still needs the entries above this index.
  LogIndex needed_above() const;
  // The newest configuration is, as far as this node knows, not committed.
  bool change_pending() const { return history_.latest().index > commit_; }
  std::optional<VoterId> transfer_to() const {
    return handover_.has_value() ? std::optional(handover_->to) : std::nullopt;
  }
  // The additional voters that conditional votes have named in the current election (votes.h).
  const Configuration& also_needed() const { return votes_.also_needed(); }
  const CoreOptions& options() const { return options_; }
  Instant next_timer() const;

 private:
  struct Before;  // state before a step, for the invariant checks

  void on(TimerFired);
  void on(Received event);
  void on(HardStateDone event);
  void on(AppendDone event);
  void on(Applied event);
  void on(Propose event);
  void on(VoterAdded event);
  void on(VoterRemoved event);
  void on(TransferAsked event);
  void on(ReadAsked event);
  void on(LinkClosed event);
  void on(LinkOpened event);
  void on(SnapshotTaken event);
  void on(Compacted event);
  void on(SnapshotRead event);
  void on(SnapshotArrived event);
  void on(SnapshotInstalled event);

  // ---- Terms and elections (core_election.cc) ----
  void handle(const Message& message, const PreVoteRequest& request);
  void handle(const Message& message, const PreVoteReply& reply);
  void handle(const Message& message, const VoteRequest& request);
  void handle(const Message& message, const VoteReply& reply);
  void handle(const Message& message, const TimeoutNow& request);
  bool sticky() const;
  bool log_is_up_to_date(const EntryId& last) const;
  bool may_campaign() const;
  std::vector<VoterId> electorate() const;
  void ask_electorate();
  void count(const VoterId& voter, bool granted, bool conditional,
             const RememberedVoters& remembered);
  bool won() const;
  void start_pre_vote();
  void campaign(bool transfer);
  void become_follower(Term term, std::optional<VoterId> leader);
  void become_leader();
  void heard_leader(const VoterId& leader);
  void hasten_election();
  void end_leadership();
  void check_quorum();
  bool own_disk_hangs() const;
  Duration ordinary_timeout();
  Duration retry_timeout();

  // ---- Leading (core_leader.cc) ----
  void handle(const Message& message, const AppendReply& reply);
  void handle(const Message& message, const HeartbeatReply& reply);
  Progress* follower_of(const Message& message);
  void acknowledged(const VoterId& peer, Progress& progress, LogIndex match);
  void append_own(Buffer payload, bool configures);
  void feed(const VoterId& peer, Progress& progress);
  void replicate_to_all();
  void offer(const VoterId& peer, Progress& progress);
  void send_heartbeats();
  Heartbeat heartbeat_to(const Progress& progress, uint64_t round) const;
  void tell_commit(const VoterId& peer, Progress& progress);
  void advance_commit();
  void confirm_rounds();
  void answer_reads();

  // ---- Membership changes and leadership transfer (core_members.cc) ----
  bool hears(const VoterId& voter) const;
  absl::Status may_change() const;
  LogIndex append_configuration(const Configuration& next);
  void configure(const Entry& entry);
  RememberedVoters voters_to_remember() const;
  void remember_voters();
  const RememberedVoters& remembered() const;
  bool has_settled(const EntryId& configured) const;
  LogIndex own_match() const;
  void consider_learner();
  void drop_departed();
  void leave_if_removed();
  std::optional<VoterId> most_complete() const;
  void consider_handover();
  LogIndex match_of(const VoterId& voter) const;
  bool works(const VoterId& voter) const;

  // ---- Following (core_follower.cc) ----
  void handle(const Message& message, const AppendRequest& request);
  void handle(const Message& message, const Heartbeat& heartbeat);
  void handle(const Message& message, const SnapshotOffer& offer);
  void refuse_append(const Message& message, const AppendRequest& request);
  LogIndex acknowledgeable() const;
  void acknowledge();
  void commit_to(LogIndex index);
  void apply_more();
  void leader_has_committed(LogIndex commit, uint64_t receiver_boot);
  void end_abstention();

  // ---- Outgoing messages and hard state ----
  void send(const VoterId& to, Body body);
  void set_hard_state(const HardState& state);

  void check_invariants(const Before& before) const;

  CoreOptions options_;
  std::unique_ptr<Random> random_;
  Instant now_;
  Effects* out_ = nullptr;

  HardState hard_;
  HardState durable_hard_;
  LogView log_;
  LogIndex commit_;
  std::optional<LogIndex> leader_commit_;
  LogIndex applying_;  // the last index passed to Effects::apply
  LogIndex applied_;
  std::optional<SnapshotOffer> snapshot_;
  ConfigurationHistory history_;

  Role role_ = Role::kFollower;
  std::optional<VoterId> leader_;
  Instant leader_heard_;
  bool leader_link_closed_ = false;
  LogIndex verified_;
  std::optional<LogIndex> abstain_until_;  // abstention ends once the log is durable up to here
  bool installing_ = false;
  Instant election_at_;
  int staggered_left_ = 0;
  // When this node last refused a pre-vote to a less up-to-date log. Reset on hearing a leader.
  std::optional<Instant> refused_stale_candidate_at_;
  Votes votes_;
  bool is_transfer_election_ = false;  // this election is a leadership transfer

  std::map<VoterId, Progress> progress_;
  std::optional<Learner> learner_;
  // Removed voters, replicated to until this time so that they learn of it. Unset until committed.
  std::map<VoterId, std::optional<Instant>> departed_;
  struct Handover {
    VoterId to;
    Instant give_up;
    bool told = false;  // since the last heartbeat
  };
  std::optional<Handover> handover_;
  Reads reads_;
  LogIndex term_start_;  // the first entry of this leader's term
  bool ready_ = false;
  size_t uncommitted_bytes_ = 0;
  std::deque<std::pair<LogIndex, size_t>> uncommitted_;
  Instant heartbeat_at_;
  Instant quorum_at_;
  std::optional<Instant> unsynced_since_;  // start of the wait for the next log sync
  bool persist_on_first_step_ = false;     // the first step must persist the hard state
};

}  // namespace barnabas::raft
