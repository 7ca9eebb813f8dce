// Assembles a node from its parts, starts and stops them together, and hands each effect of the
// core to the part that carries it out.
//
//   FrameRouter, PendingRequests, MembershipChanges, disk completions, timer
//       --> CoreDriver --> effects --> Persistence, MessageSender, snapshots, state machine

#include "raft/node/node.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "common/status.h"
#include "raft/node/core_driver.h"
#include "raft/node/disk_trouble.h"
#include "raft/node/formation_driver.h"
#include "raft/node/frame_router.h"
#include "raft/node/identity_checks.h"
#include "raft/node/leadership.h"
#include "raft/node/membership_changes.h"
#include "raft/node/message_sender.h"
#include "raft/node/peer_connections.h"
#include "raft/node/peer_directory.h"
#include "raft/node/pending_requests.h"
#include "raft/node/persistence.h"
#include "raft/node/snapshot_provider.h"
#include "raft/node/snapshot_receiver.h"

namespace barnabas::raft {
namespace {

// A node that knows no leader for this long introduces itself to its peers again.
constexpr Duration kIntroduceAfter = std::chrono::milliseconds(2000);

CoreOptions core_options(const Options& options, const VoteRecord& record) {
  CoreOptions core;
  core.self = {options.self, options.directory_id};
  for (const VoterId& voter : record.founding.voters) {
    const auto peer = std::find_if(options.peers.begin(), options.peers.end(),
                                   [&](const Voter& peer) { return peer.id == voter.id; });
    core.configuration.voters[voter] = peer == options.peers.end() ? Endpoint() : peer->endpoint;
  }
  core.boot = record.boot;
  core.heartbeat = options.heartbeat;
  core.election_timeout_min = options.election_timeout_min;
  core.election_timeout_max = options.election_timeout_max;
  core.max_append_bytes = options.max_append_bytes;
  core.inflight.messages = options.max_inflight_messages;
  core.max_uncommitted_bytes = options.max_uncommitted_bytes;
  core.max_entry_bytes = options.max_entry_bytes;
  return core;
}

class NodeImpl final : public Node {
 public:
  NodeImpl(Options options, storage::Disk& disk, Transport& transport, Executor& loop,
           Random& random, StateMachine& machine);

  // Recovers from disk and joins the quorum.
  absl::Status begin();

  void accept(Channel channel, LinkPtr link) override {
    connections_.accept(channel, std::move(link));
  }
  void propose(std::string payload, Proposed done) override {
    requests_.propose(std::move(payload), std::move(done));
  }
  void read_index(ReadReady done) override { requests_.read_index(std::move(done)); }
  void add_voter(ControllerId id, Changed done) override {
    changes_.add_voter(id, std::move(done));
  }
  void remove_voter(ControllerId id, std::optional<Uuid> directory, Changed done) override {
    changes_.remove_voter(id, directory, std::move(done));
  }
  void transfer_leadership(std::optional<ControllerId> to, Changed done) override {
    changes_.transfer_leadership(to, std::move(done));
  }
  std::optional<Endpoint> endpoint_of(ControllerId id) const override {
    return directory_.endpoint_of(id);
  }
  void send_note(ControllerId to, std::string note) override {
    if (!driver_.running() || !connections_.is_open()) return;
    const FrameHead head = connections_.head_to(directory_.voter(to), term());
    connections_.send(to, Channel::kRaft, encode(head, Note{std::move(note)}));
  }
  void on_note(NoteHandler handler) override { router_.on_note(std::move(handler)); }
  bool is_leading() const override { return leadership_.is_leading(); }
  std::optional<ControllerId> leader() const override;
  Term term() const override { return persistence_.record().hard.term; }
  Status status() const override;
  LogIndex last_index() const override;
  void on_fatal(absl::AnyInvocable<void(absl::Status)> handler) override {
    trouble_.on_fatal(std::move(handler));
  }

 private:
  void recover_again();
  void start_core();
  void drop_core();
  void run(Effects effects);
  void apply(const std::vector<Entry>& entries);
  void role_changed(const RoleChange& change);
  void end_leading();

  const Options options_;
  const std::unique_ptr<Random> random_;
  StateMachine& machine_;
  // Each part holds references only to parts above it.
  CoreDriver driver_;
  DiskTrouble trouble_;
  Persistence persistence_;
  PeerDirectory directory_;
  IdentityChecks identity_;
  PeerConnections connections_;
  MessageSender sender_;
  FormationDriver formation_;
  Leadership leadership_;
  PendingRequests requests_;
  MembershipChanges changes_;
  SnapshotProvider provider_;
  SnapshotReceiver receiver_;
  FrameRouter router_;
};

NodeImpl::NodeImpl(Options options, storage::Disk& disk, Transport& transport, Executor& loop,
                   Random& random, StateMachine& machine)
    : options_(std::move(options)),
      random_(random.fork(absl::StrCat("raft of controller ", options_.self.value()))),
      machine_(machine),
      driver_(loop, [this](Effects effects) { run(std::move(effects)); }),
      trouble_(
          options_.self, loop, [this] { drop_core(); }, [this] { recover_again(); }),
      persistence_(
          options_, disk, loop, machine, driver_, trouble_,
          {.hard_state_durable = [this](uint64_t version) { sender_.hard_state_durable(version); },
           .formation_durable = [this] { formation_.on_durable(); }}),
      directory_(options_, loop.clock(), driver_),
      identity_(options_, loop.clock(), *random_, driver_, persistence_),
      connections_(options_, transport, loop, identity_.session(), persistence_, directory_),
      sender_(loop, persistence_, directory_, identity_, connections_),
      formation_(options_, loop, driver_, persistence_, directory_, connections_,
                 [this] { start_core(); }),
      leadership_(machine, driver_),
      requests_(loop.clock(), driver_, leadership_),
      changes_(options_, loop, driver_, leadership_, directory_),
      provider_(options_, loop.clock(), machine, driver_, trouble_, persistence_, connections_),
      receiver_(options_.self, loop, driver_, trouble_, persistence_, directory_, connections_,
                [this] {
                  connections_.close();
                  recover_again();
                }),
      router_(options_, driver_, trouble_, persistence_, directory_, identity_, connections_,
              sender_, formation_, provider_, receiver_) {}

absl::Status NodeImpl::begin() {
  RETURN_IF_ERROR(persistence_.recover());
  identity_.recovered();
  connections_.open(router_);
  formation_.reset(*random_);
  if (persistence_.wanted().has_value()) {
    trouble_.set_reason(persistence_.why_wanted());
    directory_.assume_voters(persistence_.record().hard.remembered);
    connections_.reach_members();
    receiver_.ask_for_state();
  } else if (persistence_.formed()) {
    start_core();
    if (driver_.running()) connections_.reach_members();
  } else {
    connections_.reach_members();
    formation_.start();
  }
  return absl::OkStatus();
}

void NodeImpl::recover_again() {
  const absl::Status recovered = begin();
  if (!recovered.ok()) trouble_.storage_failed(recovered);
}

void NodeImpl::start_core() {
  if (options_.joined) {
    const absl::Status joined = options_.joined(persistence_.record().founding.cluster_id);
    if (!joined.ok()) return trouble_.storage_failed(joined);
  }
  trouble_.set_reason("");
  provider_.core_started();
  driver_.start(core_options(options_, persistence_.record()), persistence_.take_recovered(),
                persistence_.log(), *random_);
  if (!driver_.is_voter()) formation_.introduce_again();
  driver_.arm_timer();
}

void NodeImpl::drop_core() {
  driver_.stop();
  sender_.drop_unsent();
  provider_.core_stopped();
  receiver_.end_fetch();
  end_leading();
  requests_.core_stopped();
  changes_.answer_transfer(absl::AbortedError("the Raft storage failed"));
  leadership_.core_stopped(term());
  connections_.close();
}

// Runs the effects of one step (effects.h). A failed write skips the rest.
void NodeImpl::run(Effects effects) {
  if (!persistence_.write(effects)) return;
  sender_.send_all(effects);
  if (effects.proposed.has_value()) requests_.proposed(*effects.proposed);
  if (effects.changed.has_value()) changes_.changed(*effects.changed);
  if (effects.transfer_refused.has_value()) changes_.answer_transfer(*effects.transfer_refused);
  if (effects.configured) {
    directory_.configuration_changed(persistence_.cluster_id());
    connections_.reach_soon();
    if (!driver_.is_voter()) formation_.introduce_after(Duration{0});
  }
  if (effects.role.has_value()) role_changed(*effects.role);
  if (!effects.apply.empty()) apply(effects.apply);
  for (const ReadOutcome& outcome : effects.reads) requests_.read_finished(outcome);
  if (effects.fetch.has_value()) receiver_.fetch(*effects.fetch);
  if (effects.install.has_value() && driver_.running()) receiver_.install(*effects.install);
  if (effects.ready) leadership_.begin_soon();
  if (!effects.fatal.ok()) trouble_.storage_failed(effects.fatal);
}

void NodeImpl::apply(const std::vector<Entry>& entries) {
  for (const Entry& entry : entries) {
    // The state machine sees a configuration entry as an empty entry.
    machine_.apply(entry.index, entry.term,
                   entry.configures ? std::string_view() : entry.payload.view());
  }
  const LogIndex last = entries.back().index;
  driver_.defer([this] { machine_.applied_batch(); });
  requests_.applied(last);
  changes_.applied(last);
  driver_.feed_next(Applied{last});
  provider_.consider_snapshot();
}

void NodeImpl::role_changed(const RoleChange& change) {
  if (change.role == Role::kLeader) {  // the state machine is told once the core is ready (S2)
    changes_.answer_transfer(absl::AbortedError("this node was elected again"));
    return;
  }
  if (change.leader.has_value()) {
    changes_.answer_transfer(absl::OkStatus());
  } else {
    formation_.introduce_after(kIntroduceAfter);
  }
  end_leading();
  leadership_.follow(change);
}

void NodeImpl::end_leading() {
  leadership_.end();
  changes_.leadership_ended();
  requests_.leadership_ended();
}

std::optional<ControllerId> NodeImpl::leader() const {
  if (!driver_.running() || !driver_.core().leader().has_value()) return std::nullopt;
  return driver_.core().leader()->id;
}

LogIndex NodeImpl::last_index() const {
  return driver_.running() ? driver_.core().log().last_index() : LogIndex{0};
}

Status NodeImpl::status() const {
  Status out;
  out.cluster_id = persistence_.cluster_id();
  out.role = persistence_.wanted().has_value() ? "recovering"
             : persistence_.formed()           ? "waiting"
                                               : "unformed";
  out.counters = {requests_.commit_latency(),  sender_.sent_messages(),  sender_.sent_bytes(),
                  router_.received_messages(), router_.received_bytes(), leadership_.terms_led()};
  out.term = persistence_.record().hard.term;
  if (persistence_.record().hard.vote.has_value()) out.vote = persistence_.record().hard.vote->id;
  out.trouble = !trouble_.reason().empty() ? trouble_.reason() : formation_.trouble();
  if (!driver_.running()) return out;
  const Core& core = driver_.core();
  out.role = core.role() == Role::kPreCandidate ? "candidate" : to_string(core.role());
  out.leader = leader();
  out.commit = core.commit();
  out.leader_commit = core.leader_commit();
  out.applied = core.applied();
  out.first = core.log().base().index.next();
  out.last = core.log().last_index();
  out.durable = core.log().durable();
  if (const auto snapshot = persistence_.snapshots().latest()) out.snapshot = snapshot->last.index;
  if (core.hard_state().abstaining) {
    out.trouble =
        "this node may have lost acknowledged entries or a vote (a truncated log tail, a damaged "
        "vote slot); it votes only together with all others until a leader has completed its log";
    for (const auto& [voter, endpoint] : core.hard_state().remembered.voters.voters) {
      if (core.configuration().contains(voter)) continue;
      absl::StrAppend(&out.trouble, "; controller ", voter.id.value(),
                      " is needed too: the truncated entries may have made it a voter");
    }
  }
  if (!driver_.is_voter()) {
    out.role = "observer";
    if (out.trouble.empty()) {
      out.spare = true;
      out.trouble =
          absl::StrCat("this node has no vote: the directory ", options_.directory_id.text(),
                       " is not a voter of cluster ", out.cluster_id, ". barnabas quorum add ",
                       options_.self.value(), " makes it one");
    }
  }
  out.members = directory_.members();
  out.configuration_index = core.configurations().latest().index;
  out.change_pending = core.change_pending() || core.learner().has_value();
  if (const auto to = core.transfer_to()) out.transfer_to = to->id;
  return out;
}

}  // namespace

absl::StatusOr<std::unique_ptr<Node>> Node::start(Options options, storage::Disk& disk,
                                                  Transport& transport, Executor& loop,
                                                  Random& random, StateMachine& machine) {
  auto node =
      std::make_unique<NodeImpl>(std::move(options), disk, transport, loop, random, machine);
  RETURN_IF_ERROR(node->begin());
  return node;
}

const char* to_string(MemberKind kind) {
  switch (kind) {
    case MemberKind::kVoter:
      return "voter";
    case MemberKind::kLearner:
      return "learner";
    case MemberKind::kObserver:
      return "observer";
  }
  return "unknown";
}

}  // namespace barnabas::raft
