// Single-server membership changes and leadership transfer.
//
//   add:     learner, replicated to but not counted --caught up--> entry appended: voter
//   remove:  entry appended: no longer a voter; replicated to for a while, so that it learns of it
//
// A leader starts a change only after an entry of its own term (P10) and the previous change have
// committed. So any two configurations that can both elect a leader differ by at most one voter.

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>

#include "common/probe.h"
#include "raft/core/core.h"

namespace barnabas::raft {
namespace {

// A slot of the vote file must hold two configurations (vote_file.h). Enough for six voters with
// the longest possible DNS names.
constexpr size_t kConfigurationBytes = 1700;

absl::Status can_be_remembered(const Configuration& configuration) {
  const size_t bytes = encode_configuration(configuration).size();
  if (bytes <= kConfigurationBytes) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(configuration.voters.size(), " voters with their host names take ", bytes,
                   " bytes, and a change can record ", kConfigurationBytes,
                   ": use shorter names, or fewer voters"));
}

bool has_every_entry(const Progress& progress, LogIndex last) {
  INJECTED_BUG("raft: transfer without catching up", return true);
  return progress.match() == last;
}

}  // namespace

// Responses count only from the electorate and from peers that this leader replicates to.
bool Core::hears(const VoterId& voter) const {
  if (configuration().contains(voter) || progress_.count(voter) != 0) return true;
  INJECTED_BUG("raft: vote of an unknown directory counted", return true);
  if (change_pending() && history_.before_latest().configuration.contains(voter)) return true;
  return votes_.asked(voter);
}

// The index up to which `voter` has this leader's log on disk.
LogIndex Core::match_of(const VoterId& voter) const {
  if (voter == options_.self) {
    INJECTED_BUG("raft: acknowledges before the sync", return log_.last_index());
    return own_match();
  }
  const auto found = progress_.find(voter);
  LogIndex match = found == progress_.end() ? LogIndex{0} : found->second.match();
  INJECTED_BUG("raft: learner counted", {
    if (learner_.has_value()) match = std::max(match, progress_.at(learner_->voter).match());
  });
  INJECTED_BUG("raft: removed voter counted", {
    for (const auto& [gone, until] : departed_) match = std::max(match, progress_.at(gone).match());
  });
  return match;
}

bool Core::works(const VoterId& voter) const {
  if (voter == options_.self) return !own_disk_hangs();
  const auto found = progress_.find(voter);
  return found != progress_.end() &&
         now_ - found->second.contact() <= options_.election_timeout_max;
}

absl::Status Core::may_change() const {
  bool sure = ready();
  INJECTED_BUG("raft: change before an own-term commit", sure |= role_ == Role::kLeader);
  if (!sure)
    return absl::UnavailableError("not the leader, or its term has no committed entry yet");
  if (handover_.has_value()) {
    return absl::FailedPreconditionError("a leadership transfer is in progress");
  }
  INJECTED_BUG("raft: two changes at once", return absl::OkStatus());
  if (learner_.has_value()) {
    return absl::FailedPreconditionError(
        absl::StrCat("controller ", learner_->voter.id.value(), " is being added"));
  }
  if (change_pending()) {
    reached("raft: a change was refused because of the one before");
    return absl::FailedPreconditionError("the previous voter change is not committed yet");
  }
  return absl::OkStatus();
}

// A configuration takes effect as soon as its entry is appended.
void Core::configure(const Entry& entry) {
  absl::StatusOr<Configuration> next = decode_configuration(entry.payload.view());
  CHECK(next.ok()) << "entry " << entry.index << ": " << next.status();
  history_.append(entry.index, *std::move(next));
  out_->configured = true;
}

// The newest configuration's voters, plus the previous ones while it may be uncommitted: a torn
// tail can lose both. An abstaining node also keeps its remembered voters, as its log may be short.
RememberedVoters Core::voters_to_remember() const {
  const ConfigurationAt& latest = history_.latest();
  RememberedVoters now;
  if (latest.index.value() > 0) {
    const EntryId& known = hard_.remembered.newest;
    // The entry may have been compacted into a snapshot, in which case it is committed.
    const Term term = known.index == latest.index ? known.term : log_.base().term;
    now = {{latest.index, log_.term_at(latest.index).value_or(term)}, latest.configuration};
    if (change_pending()) {
      now.voters = now.voters.together_with(history_.before_latest().configuration);
    }
  }
  if (!hard_.abstaining || hard_.remembered.newest.index.value() == 0) return now;
  if (now.newest.index.value() == 0) return hard_.remembered;
  const auto age = [](const EntryId& id) { return std::pair(id.term, id.index); };
  return {std::max(now.newest, hard_.remembered.newest,
                   [&age](const EntryId& a, const EntryId& b) { return age(a) < age(b); }),
          now.voters.together_with(hard_.remembered.voters)};
}

// Runs at the end of each step. That is early enough: no step acknowledges an entry it appended.
void Core::remember_voters() {
  RememberedVoters now = voters_to_remember();
  if (now == hard_.remembered) return;
  HardState state = hard_;
  state.remembered = std::move(now);
  set_hard_state(state);
}

// The voters to name in a vote. Empty unless the vote is conditional.
const RememberedVoters& Core::remembered() const {
  static const RememberedVoters kNothing;
  if (!hard_.abstaining) return kNothing;
  INJECTED_BUG("raft: forgets whom it let vote", return kNothing);
  return hard_.remembered;
}

// True if this log has the entry, or the entry can never commit. Either way this log has every
// committed configuration up to it, so their voters are asked even if no vote names them.
bool Core::has_settled(const EntryId& configured) const {
  return configured.index <= commit_ || log_.matches(configured);
}

// The leader's own match index. A configuration entry counts only once its voters are in the
// durable hard state.
LogIndex Core::own_match() const {
  if (durable_hard_.remembered.newest == hard_.remembered.newest) return log_.durable();
  const LogIndex below{std::max<int64_t>(0, history_.latest().index.value() - 1)};
  return std::min(log_.durable(), below);
}

LogIndex Core::append_configuration(const Configuration& next) {
  CHECK(count_differing_voters(configuration(), next) == 1)
      << "I15: more than one voter changes at once";
  append_own(Buffer::own(encode_configuration(next)), true);
  const LogIndex index = log_.last_index();
  replicate_to_all();
  return index;
}

void Core::on(VoterAdded event) {
  absl::Status may = may_change();
  if (may.ok() && configuration().contains(event.voter)) {
    may = absl::AlreadyExistsError(
        absl::StrCat("controller ", event.voter.id.value(), " is already a voter"));
  }
  if (may.ok()) may = can_be_remembered(configuration().with(event.voter, event.endpoint));
  if (!may.ok()) {
    out_->changed = std::move(may);
    return;
  }
  departed_.erase(event.voter);
  Progress& progress =
      progress_.insert_or_assign(event.voter, Progress(log_.last_index(), now_)).first->second;
  learner_ = Learner{event.voter, event.endpoint, log_.last_index(), now_};
  out_->configured = true;
  feed(event.voter, progress);
}

// A learner is caught up once a catch-up round takes less than an election timeout, so that it
// cannot stall commits as a voter.
void Core::consider_learner() {
  if (!learner_.has_value()) return;
  const Progress& progress = progress_.at(learner_->voter);
  if (now_ - progress.contact() > options_.learner_patience) {
    reached("raft: a learner was given up");
    out_->changed = absl::DeadlineExceededError(
        absl::StrCat("controller ", learner_->voter.id.value(), " made no progress for ",
                     options_.learner_patience.count() / 1000000, " s: it has ",
                     progress.match().value(), " of ", log_.last_index().value(), " entries"));
    progress_.erase(learner_->voter);
    learner_.reset();
    out_->configured = true;
    return;
  }
  if (progress.match() < learner_->round_end) return;
  const bool quick = now_ - learner_->round_began <= options_.election_timeout_min;
  if (!quick || distance(progress.match(), log_.last_index()) > options_.max_learner_lag) {
    reached("raft: a learner needed another round");
    learner_->round_end = log_.last_index();
    learner_->round_began = now_;
    return;
  }
  const Learner learner = *std::exchange(learner_, std::nullopt);
  out_->changed = append_configuration(configuration().with(learner.voter, learner.endpoint));
}

// Only a new position counts as progress, so a learner that repeats requests still times out.
void Core::on(SnapshotRead event) {
  const auto reader = progress_.find(event.by);
  if (reader == progress_.end()) return;
  if (reader->second.asked_for(event.last, event.position)) reader->second.made_progress(now_);
}

void Core::on(VoterRemoved event) {
  absl::Status may = may_change();
  const Configuration next = configuration().without(event.voter);
  if (may.ok() && !configuration().contains(event.voter)) {
    may = absl::NotFoundError(
        absl::StrCat("controller ", event.voter.id.value(), " with this directory is not a voter"));
  } else if (may.ok() && next.voters.empty()) {
    may = absl::FailedPreconditionError("the last voter cannot be removed");
  } else if (may.ok()) {
    const auto working = std::count_if(next.voters.begin(), next.voters.end(),
                                       [this](const auto& voter) { return works(voter.first); });
    if (static_cast<size_t>(working) < next.majority()) {
      may = absl::FailedPreconditionError(absl::StrCat("of the ", next.voters.size(),
                                                       " voters that would remain, only ", working,
                                                       " can be reached, which is not a majority"));
    }
  }
  if (may.ok()) may = can_be_remembered(configuration());
  if (!may.ok()) {
    out_->changed = std::move(may);
    return;
  }
  if (event.voter != options_.self) departed_[event.voter] = std::nullopt;
  out_->changed = append_configuration(next);
}

void Core::drop_departed() {
  if (change_pending()) return;
  for (auto at = departed_.begin(); at != departed_.end();) {
    if (!at->second.has_value()) at->second = now_ + options_.election_timeout_max;
    if (now_ < *at->second) {
      ++at;
      continue;
    }
    progress_.erase(at->first);
    at = departed_.erase(at);
    out_->configured = true;
  }
}

// P12: a leader that removes itself keeps leading, without counting itself, until the change is
// committed and applied here. Only then can it report success.
void Core::leave_if_removed() {
  if (role_ != Role::kLeader || configuration().contains(options_.self)) return;
  if (applied_ < std::max(history_.latest().index, term_start_)) return;
  reached("raft: a leader left the quorum");
  if (const auto next = most_complete()) send(*next, TimeoutNow{});
  become_follower(hard_.term, std::nullopt);
  election_at_ = now_ + ordinary_timeout();
}

std::optional<VoterId> Core::most_complete() const {
  std::optional<VoterId> best;
  for (const auto& [voter, endpoint] : configuration().voters) {
    if (voter == options_.self || !works(voter)) continue;
    if (!best.has_value() || match_of(voter) > match_of(*best)) best = voter;
  }
  return best;
}

void Core::on(TransferAsked event) {
  const std::optional<VoterId> to = event.to.has_value() ? event.to : most_complete();
  if (!ready()) {
    out_->transfer_refused =
        absl::UnavailableError("not the leader, or its term has no committed entry yet");
  } else if (handover_.has_value() || learner_.has_value() || change_pending()) {
    out_->transfer_refused = absl::FailedPreconditionError(
        "a voter change or a leadership transfer is already in progress");
  } else if (!to.has_value()) {
    out_->transfer_refused = absl::FailedPreconditionError("no other voter can be reached");
  } else if (*to == options_.self) {
    out_->transfer_refused = absl::AlreadyExistsError("it leads already");
  } else if (!configuration().contains(*to)) {
    out_->transfer_refused =
        absl::NotFoundError(absl::StrCat("controller ", to->id.value(), " is not a voter"));
  } else {
    handover_ = Handover{*to, now_ + options_.election_timeout_max};
    consider_handover();
  }
}

// The target must first receive all earlier proposals, or it could not win the election.
void Core::consider_handover() {
  if (!handover_.has_value()) return;
  if (now_ >= handover_->give_up) {
    reached("raft: a transfer was given up");
    out_->transfer_refused = absl::DeadlineExceededError(
        absl::StrCat("controller ", handover_->to.id.value(), " did not take over in time"));
    handover_.reset();
    return;
  }
  if (!has_every_entry(progress_.at(handover_->to), log_.last_index()) || handover_->told) return;
  handover_->told = true;
  send(handover_->to, TimeoutNow{});
}

}  // namespace barnabas::raft
