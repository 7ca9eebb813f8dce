#include "broker/partition/core/partition_core.h"

#include <algorithm>
#include <utility>

#include "common/probe.h"

namespace barnabas::partition {

using metadata::Durability;

namespace {

bool log_holds_epoch(const LogView& log, LeaderEpoch epoch) {
  INJECTED_BUG("partition: leads on in an epoch that its log holds", return false);
  return log.last_epoch >= epoch;
}

bool is_report_of_this_log(const DurableReport& report, bool agrees, const LogView& log) {
  INJECTED_BUG("partition: counts reports of an old epoch", return true);
  return agrees && report.durable_end <= log.end;
}

// S28: the old replicas are deleted once a new one joins, so its page cache is not enough.
bool may_replace_old_replicas(const FollowerProgress& follower) {
  INJECTED_BUG("partition: a new replica joins before its copy is on disk", return true);
  return follower.has_copy_on_disk();
}

}  // namespace

PartitionCore::PartitionCore(BrokerId self, metadata::TopicPartition id, Offset high_watermark,
                             std::optional<Lineage> lineage, Limits limits)
    : self_(self),
      id_(id),
      limits_(limits),
      high_watermark_(high_watermark),
      high_watermark_lineage_(lineage),
      checked_high_watermark_(high_watermark),
      samples_(limits.replica_lag_max * 2, limits.replica_lag_max / 32) {}

// ---- Metadata ----

void PartitionCore::commit(const metadata::PartitionImage& state, BrokerEpoch own_epoch,
                           const std::map<BrokerId, BrokerEpoch>& epochs, const LogView& log,
                           Instant now, Effects& effects) {
  if (state.partition_epoch < in_sync_.epoch() || state.leader_epoch < leader_epoch_) return;
  own_epoch_ = own_epoch;
  epochs_.clear();
  for (const BrokerId replica : state.replicas) {
    if (const auto known = epochs.find(replica); known != epochs.end()) epochs_.push_back(*known);
  }
  // A rejected proposal may succeed now: a broker may have been unfenced or have returned.
  hold_proposals_until_ = now;

  const bool newer = state.leader_epoch > leader_epoch_ || state.leader != leader_;
  for (FollowerProgress& follower : followers_) {
    follower.reconsider();
    if (in_sync_.is_committed(follower.broker()) && !state.is_in_sync(follower.broker())) {
      follower.left(now);
    }
  }
  // A large registration marks its replicas before it commits the new broker epoch.
  std::erase_if(followers_, [&](const FollowerProgress& follower) {
    return state.is_unconfirmed(follower.broker()) && !state_.is_unconfirmed(follower.broker());
  });
  in_sync_.commit(state.in_sync, state.partition_epoch);
  const bool was_durable = durable();
  state_ = state;
  if (!was_durable && durable()) {
    for (FollowerProgress& follower : followers_) follower.disk_counts_from(now);
  }
  if (role_ == Role::kFenced) {
    leader_ = state.leader;
    leader_epoch_ = state.leader_epoch;
    return;
  }
  if (newer) {
    stop_leading(effects);
    leader_ = state.leader;
    leader_epoch_ = state.leader_epoch;
    agreed_end_.reset();
    effects.role_changed = true;
    if (leader_ == self_) {
      lead(log, effects);
    } else {
      role_ = leader_ == kNoBroker ? Role::kIdle : Role::kFollowing;
    }
  }
  if (role_ == Role::kLeading) renew_followers(now);
  if (state.durability == state.durability_wanted) {
    switch_end_.reset();
  } else if (!switch_end_.has_value()) {
    switch_end_ = log.end;
  }
  update_leader_state(log, now, effects);
}

void PartitionCore::lead(const LogView& log, Effects& effects) {
  // S9: leading again in an epoch that the log already holds would silently fork the log. The
  // registration of this incarnation has bumped, or will bump, the epoch.
  if (log_holds_epoch(log, leader_epoch_)) {
    reached("partition: a leader waits for an epoch that its log does not hold");
    role_ = Role::kIdle;
    return;
  }
  if (state_.is_being_restored()) {
    role_ = Role::kIdle;
    return;
  }
  role_ = Role::kLeading;
  epoch_start_ = log.end;
  high_watermark_lineage_ = state_.lineage;
  high_watermark_.cut(log.end);
  checked_high_watermark_ = std::min(checked_high_watermark_, log.end);
  followers_.clear();
  // A switch point recorded as a follower may be too low: this log lagged behind the leader's,
  // which may have acknowledged more records without fsync. This log has them now.
  switch_end_.reset();
  samples_ = LogEndSamples(limits_.replica_lag_max * 2, limits_.replica_lag_max / 32);
  effects.begin_epoch = leader_epoch_;
}

void PartitionCore::stop_leading(Effects& effects) {
  if (role_ != Role::kLeading) return;
  effects.leadership_ended = true;
  role_ = Role::kIdle;
  followers_.clear();
  in_sync_.forget_proposal();
  switch_end_.reset();
}

// Resets the progress of each follower that has a new broker epoch.
void PartitionCore::renew_followers(Instant now) {
  std::vector<FollowerProgress> renewed;
  for (BrokerId replica : state_.replicas) {
    if (replica == self_) continue;
    const BrokerEpoch known = epoch_of(replica).value_or(kNoBrokerEpoch);
    FollowerProgress* before = progress_of(replica);
    if (before != nullptr && before->epoch() == known) {
      renewed.push_back(*before);
    } else {
      renewed.emplace_back(replica, known, limits_.flush_lag_max, now);
    }
  }
  followers_ = std::move(renewed);
}

std::optional<BrokerEpoch> PartitionCore::epoch_of(BrokerId replica) const {
  for (const auto& [broker, epoch] : epochs_) {
    if (broker == replica) return epoch;
  }
  return std::nullopt;
}

FollowerProgress* PartitionCore::progress_of(BrokerId broker) {
  for (FollowerProgress& follower : followers_) {
    if (follower.broker() == broker) return &follower;
  }
  return nullptr;
}

std::optional<Offset> PartitionCore::durable_end_of(BrokerId broker) const {
  for (const FollowerProgress& follower : followers_) {
    if (follower.broker() == broker) return follower.durable_end();
  }
  return std::nullopt;
}

void PartitionCore::set_min_in_sync(int32_t replicas, const LogView& log, Instant now,
                                    Effects& effects) {
  min_in_sync_setting_ = replicas;
  update_leader_state(log, now, effects);
}

void PartitionCore::tick(const LogView& log, Instant now, Effects& effects) {
  if (role_ != Role::kLeading) return;
  discount_process_pause(now);
  for (FollowerProgress& follower : followers_) {
    follower.observe(log.end, samples_, durable(), now);
  }
  if (std::optional<InSyncProposal> again = in_sync_.due_again(now, limits_.proposal_patience)) {
    reached("partition: a proposal is sent again");
    effects.propose = std::move(again);
  }
  update_leader_state(log, now, effects);
}

bool PartitionCore::needs_ticks(const LogView& log) const {
  if (role_ != Role::kLeading) return false;
  if (in_sync_.has_proposal() || state_.recovering || switch_end_.has_value()) return true;
  if (!state_.unconfirmed.empty()) return true;
  return std::ranges::any_of(followers_, [&](const FollowerProgress& follower) {
    return !in_sync_.is_committed(follower.broker()) || follower.end(durable()) < log.end;
  });
}

void PartitionCore::answered(const InSyncProposal& proposal, std::optional<kafka::ErrorCode> error,
                             const LogView& log, Instant now, Effects& effects) {
  if (role_ != Role::kLeading) return;
  if (!in_sync_.answered(proposal, error)) return;
  reached("partition: a proposal was refused");
  // Nothing has changed, so an immediate retry would be rejected again. If the proposal added a
  // follower, hold back only that follower: another one may still join.
  const Instant later = now + limits_.proposal_patience;
  bool joined = false;
  for (const InSyncProposal::Member& member : proposal.in_sync) {
    FollowerProgress* const follower = progress_of(member.broker);
    if (follower == nullptr || in_sync_.is_committed(member.broker)) continue;
    follower->refused(now, later);
    joined = true;
  }
  if (!joined) hold_proposals_until_ = later;
  update_leader_state(log, now, effects);
}

// ---- The log ----

void PartitionCore::before_append(Offset end, Instant now) { samples_.note(now, end); }

void PartitionCore::appended(const LogView& log, Instant now, Effects& effects) {
  update_leader_state(log, now, effects);
}

void PartitionCore::flushed(const LogView& log, Instant now, Effects& effects) {
  update_leader_state(log, now, effects);
}

// ---- Leader ----

kafka::ErrorCode PartitionCore::check_replica(const ReplicaIdentity& from,
                                              LeaderEpoch epoch) const {
  if (role_ == Role::kFenced) return kafka::ErrorCode::kKafkaStorageError;
  if (role_ != Role::kLeading) return kafka::ErrorCode::kNotLeaderOrFollower;
  INJECTED_BUG("partition: counts reports of an old epoch", epoch = std::max(epoch, leader_epoch_));
  if (epoch < leader_epoch_) {
    reached("partition: a replica spoke of an epoch that is over");
    return kafka::ErrorCode::kFencedLeaderEpoch;
  }
  if (epoch > leader_epoch_) return kafka::ErrorCode::kUnknownLeaderEpoch;
  if (from.broker == self_ || !state_.has_replica(from.broker)) {
    return kafka::ErrorCode::kNotLeaderOrFollower;
  }
  if (epoch_of(from.broker) != from.epoch) {
    reached("partition: a replica was of another incarnation");
    return kafka::ErrorCode::kStaleBrokerEpoch;
  }
  return kafka::ErrorCode::kNone;
}

void PartitionCore::follower_fetched(BrokerId from, Offset offset, bool agrees, const LogView& log,
                                     Instant now, Effects& effects, Instant asked) {
  FollowerProgress* follower = progress_of(from);
  if (follower == nullptr || !agrees || offset > log.end) return;
  discount_process_pause(now);
  follower->asks(asked);
  follower->fetched(offset, now);
  if (offset >= high_watermark_.value()) follower->caught_up_with(offset);
  follower->observe(log.end, samples_, durable(), now);
  update_leader_state(log, now, effects);
}

void PartitionCore::follower_reported(BrokerId from, const DurableReport& report, bool agrees,
                                      const LogView& log, Instant now, Effects& effects,
                                      Instant asked) {
  FollowerProgress* follower = progress_of(from);
  if (follower == nullptr || !is_report_of_this_log(report, agrees, log)) return;
  discount_process_pause(now);
  INJECTED_BUG("partition: counts reports of an old epoch",
               follower->fetched(std::min(report.durable_end, log.end), now));
  follower->asks(asked);
  follower->reported(report.durable_end, now);
  follower->observe(log.end, samples_, durable(), now);
  update_leader_state(log, now, effects);
}

void PartitionCore::follower_starts_at(BrokerId from, Offset local_start) {
  if (FollowerProgress* follower = progress_of(from)) follower->starts_at(local_start);
}

void PartitionCore::forget_progress(BrokerId from, Instant now) {
  if (FollowerProgress* follower = progress_of(from)) {
    *follower = FollowerProgress(from, follower->epoch(), limits_.flush_lag_max, now);
  }
}

Offset PartitionCore::lowest_start(Offset own) const {
  Offset lowest = own;
  for (const FollowerProgress& follower : followers_) {
    if (in_sync_.in_maximal(follower.broker())) {
      lowest = std::min(lowest, follower.local_start());
    } else if (std::ranges::count(state_.eligible, follower.broker()) > 0) {
      INJECTED_BUG("partition: a trim does not wait for the ELR", continue);
      lowest = std::min(lowest, std::max(follower.local_start(), Offset{0}));
    }
  }
  return lowest;
}

void PartitionCore::follower_compacted_to(BrokerId from, Offset offset) {
  if (FollowerProgress* follower = progress_of(from)) follower->set_compacted_to(offset);
}

Offset PartitionCore::lowest_compacted_to(Offset own) const {
  INJECTED_BUG("transactions: compaction removes a marker that a replica needs", return own);
  Offset lowest = own;
  for (const FollowerProgress& follower : followers_) {
    lowest = std::min(lowest, follower.compacted_to());
  }
  return lowest;
}

BrokerId PartitionCore::best_follower(absl::Span<const BrokerId> candidates, Offset offset) const {
  const FollowerProgress* best = nullptr;
  for (const FollowerProgress& follower : followers_) {
    const bool asked =
        std::find(candidates.begin(), candidates.end(), follower.broker()) != candidates.end();
    if (!asked || !in_sync_.is_committed(follower.broker())) continue;
    // A follower with an unknown log start offset has not fetched in this epoch.
    if (follower.local_start() == kNoOffset || follower.local_start() > offset) continue;
    if (!follower.fetched_end().has_value() || *follower.fetched_end() < offset) continue;
    if (best == nullptr || *follower.fetched_end() > *best->fetched_end()) best = &follower;
  }
  return best == nullptr ? kNoBroker : best->broker();
}

size_t PartitionCore::min_in_sync() const {
  return std::min(static_cast<size_t>(std::max(min_in_sync_setting_, 1)),
                  state_.replication_factor());
}

bool PartitionCore::enough_in_sync() const { return in_sync_.committed().size() >= min_in_sync(); }

// During a switch to durable mode the stricter mode applies: that costs only time.
bool PartitionCore::durable() const {
  INJECTED_BUG("partition: counts what is not on disk", return false);
  return state_.durability == Durability::kDurable ||
         state_.durability_wanted == Durability::kDurable;
}

Offset PartitionCore::counted_end(const LogView& log) const {
  return durable() ? log.durable_end : log.end;
}

// This process or the whole machine may have been paused (SIGSTOP, a suspended virtual machine).
// Requests that followers sent meanwhile are still unread, so the pause must not count as lag.
// Ticks are normally a second apart, or a little more with many thousands of partitions.
void PartitionCore::discount_process_pause(Instant now) {
  const Duration usual = std::max<Duration>(limits_.flush_lag_max / 2, std::chrono::seconds(2));
  const Duration unseen = now - std::exchange(last_step_at_, now) - usual;
  if (unseen <= Duration::zero()) return;
  for (FollowerProgress& follower : followers_) follower.discount_pause(unseen, now);
}

void PartitionCore::update_leader_state(const LogView& log, Instant now, Effects& effects) {
  if (role_ != Role::kLeading) return;
  discount_process_pause(now);
  propose_isr_changes(log, now, effects);
  advance_high_watermark(log, effects);
}

bool PartitionCore::may_advance_high_watermark() const {
  // After an unclean election, acknowledge nothing until the controller knows that this leader
  // serves: until then it may elect another one.
  if (state_.recovering) return false;
  INJECTED_BUG("partition: the high watermark moves below min in sync", return true);
  return enough_in_sync();  // S19
}

void PartitionCore::advance_high_watermark(const LogView& log, Effects& effects) {
  if (!may_advance_high_watermark()) return;
  absl::InlinedVector<ReplicaProgress, 8> progress;
  progress.push_back({self_, counted_end(log)});
  for (const FollowerProgress& follower : followers_) {
    if (std::optional<Offset> end = follower.end(durable())) {
      progress.push_back({follower.broker(), std::min(*end, log.end)});
    }
  }
  InSyncView view = in_sync_.view();
  INJECTED_BUG("partition: trusts a proposed in-sync set", {
    if (view.proposed.has_value()) view.committed = *view.proposed;
    view.proposed.reset();
  });
  HighWatermark next = high_watermark_;
  if (!next.advance(view, progress) || !is_valid_high_watermark(next.value(), log)) return;
  high_watermark_ = next;
  effects.high_watermark_moved = true;
}

bool PartitionCore::may_join(const FollowerProgress& follower, const LogView& log,
                             Instant now) const {
  return !in_sync_.in_maximal(follower.broker()) && !is_spared(follower.broker()) &&
         has_caught_up(follower, log, now);
}

// S100. The controller would refuse this replica, and until then acks=all would wait for it.
bool PartitionCore::is_spared(BrokerId replica) const {
  if (!is_demoted(replica)) return false;
  const auto healthy = std::ranges::count_if(state_.in_sync, [this](BrokerId member) {
    return !is_demoted(member) && !state_.is_unconfirmed(member);
  });
  return metadata::can_spare_demoted(static_cast<size_t>(healthy), min_in_sync());
}

// S30: a member that restarted uncleanly must meet the same conditions as a joining replica.
bool PartitionCore::may_confirm(const FollowerProgress& follower, const LogView& log,
                                Instant now) const {
  if (!state_.is_unconfirmed(follower.broker())) return false;
  INJECTED_BUG("partition: confirms a restarted replica that has not caught up", return true);
  return has_caught_up(follower, log, now);
}

bool PartitionCore::has_caught_up(const FollowerProgress& follower, const LogView& log,
                                  Instant now) const {
  if (follower.epoch() == kNoBrokerEpoch || !follower.heard() || follower.is_refused(now)) {
    return false;
  }
  // Otherwise deleted records would reappear if this follower became the leader. Tiered records are
  // not deleted, and it may keep its copies while it cannot find them in the store (S87).
  const bool has_tiered_records = state_.tier && !state_.tier->is_empty();
  const Offset deleted_below =
      has_tiered_records ? std::min(log.local_start, state_.tier->start) : log.local_start;
  if (std::max(follower.local_start(), Offset{0}) < deleted_below) return false;
  if (!durable() && state_.is_adding(follower.broker()) && !may_replace_old_replicas(follower)) {
    return false;
  }
  std::optional<Offset> end = follower.end(durable());
  INJECTED_BUG("partition: admits by the end of the log", end = follower.end(false));
  return end.has_value() && *end >= high_watermark_.value() && *end >= epoch_start_ &&
         (!durable() || follower.disk_is_healthy(now));
}

bool PartitionCore::must_leave(const FollowerProgress& follower, const LogView& log,
                               Instant now) const {
  if (!in_sync_.is_committed(follower.broker())) return false;
  const std::optional<Offset> end = follower.end(durable());
  const bool is_behind = !end.has_value() || *end < log.end;
  if (is_behind && now - follower.caught_up_at() > limits_.replica_lag_max) return true;
  INJECTED_BUG("partition: a stuck disk stays in sync", return false);
  // A broker with a stuck disk exits shortly afterwards, unless the whole broker hangs.
  return durable() && follower.flush_is_stuck(now);
}

// S11: true once the whole ISR has synced the records written in `replicated` mode.
bool PartitionCore::switch_has_passed(const LogView& log) const {
  if (state_.durability != Durability::kReplicated ||
      state_.durability_wanted != Durability::kDurable || !switch_end_.has_value()) {
    return false;
  }
  INJECTED_BUG("partition: durable mode counts at once", return true);
  if (log.durable_end < *switch_end_) return false;
  return std::all_of(followers_.begin(), followers_.end(), [&](const FollowerProgress& follower) {
    if (!in_sync_.in_maximal(follower.broker())) return true;
    const std::optional<Offset> end = follower.durable_end();
    return end.has_value() && *end >= *switch_end_;
  });
}

void PartitionCore::propose_isr_changes(const LogView& log, Instant now, Effects& effects) {
  if (in_sync_.has_proposal() || now < hold_proposals_until_) return;
  // The new ISR, in replica preference order. Only one replica joins per proposal: the controller
  // rejects a fenced broker, and that must not block another replica.
  std::vector<BrokerId> members;
  bool changed = false;
  bool joins = false;
  for (BrokerId replica : state_.replicas) {
    if (replica == self_) {
      members.push_back(self_);
      continue;
    }
    FollowerProgress* follower = progress_of(replica);
    bool member = in_sync_.is_committed(replica);
    if (follower == nullptr) {
      if (member) members.push_back(replica);
      continue;
    }
    if (member && must_leave(*follower, log, now)) {
      reached("partition: a replica is to leave the in-sync set");
      if (durable() && follower->flush_is_stuck(now)) {
        reached("partition: a stuck disk is to leave the in-sync set");
        follower->mark_disk_stuck();
      }
      member = false;
      changed = true;
    } else if (!member && !joins && may_join(*follower, log, now)) {
      reached("partition: a replica is to join the in-sync set");
      member = true;
      changed = true;
      joins = true;
    } else if (member && may_confirm(*follower, log, now)) {
      reached("partition: a restarted member has caught up");
      changed = true;
    }
    if (member) members.push_back(replica);
  }
  const bool recovered = state_.recovering;
  const bool durable_now = switch_has_passed(log);
  if (changed || recovered || durable_now) {
    propose(members, recovered, durable_now, log, now, effects);
  }
}

void PartitionCore::propose(const std::vector<BrokerId>& members, bool recovered, bool durable,
                            const LogView& log, Instant now, Effects& effects) {
  InSyncProposal proposal{id_, leader_epoch_, in_sync_.epoch(), {}, recovered, durable};
  for (BrokerId member : members) {
    const BrokerEpoch known =
        member == self_ ? own_epoch_ : epoch_of(member).value_or(kNoBrokerEpoch);
    const FollowerProgress* follower = progress_of(member);
    proposal.in_sync.push_back(
        {member, known, follower != nullptr && may_confirm(*follower, log, now)});
  }
  if (!is_valid_proposal(proposal)) return;
  in_sync_.propose(proposal, now);
  effects.propose = std::move(proposal);
}

// ---- Follower ----

void PartitionCore::agreed(const LogView& log, Offset leader_high_watermark, Effects& effects) {
  if (role_ != Role::kFollowing) return;
  agreed_end_ = log.end;
  high_watermark_lineage_ = state_.lineage;
  if (high_watermark_.learn(leader_high_watermark, log.end)) effects.high_watermark_moved = true;
}

void PartitionCore::told_high_watermark(LeaderEpoch epoch, Offset told, Effects& effects) {
  if (role_ != Role::kFollowing || epoch != leader_epoch_ || !agreed_end_.has_value()) return;
  if (high_watermark_.learn(told, *agreed_end_)) effects.high_watermark_moved = true;
}

bool PartitionCore::may_truncate(Offset to) const {
  if (to >= high_watermark_.value()) return true;
  INJECTED_BUG("partition: truncates below the high watermark", return true);
  INJECTED_BUG("partition: a new lineage allows no truncation", return false);
  // After a restart the checkpoint's lineage may be unknown. Committed records are then protected
  // only if the partition never had an unclean election.
  return high_watermark_lineage_.value_or(Lineage{0}) < state_.lineage;
}

void PartitionCore::truncated(Offset to) {
  agreed_end_.reset();
  high_watermark_.cut(to);
  checked_high_watermark_ = std::min(checked_high_watermark_, to);
}

// ---- State ----

void PartitionCore::fence(std::string trouble, Effects& effects) {
  if (role_ == Role::kFenced) return;
  stop_leading(effects);
  effects.propose.reset();  // it may rest on the broken state
  role_ = Role::kFenced;
  trouble_ = std::move(trouble);
  effects.role_changed = true;
}

}  // namespace barnabas::partition
