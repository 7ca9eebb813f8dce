#include "broker/partition/shell/follower_sync.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>

#include "common/probe.h"
#include "common/status.h"
#include "common/topic_names.h"

namespace barnabas::partition {

using kafka::ErrorCode;

namespace {

// True for a single small batch, whose producer is probably waiting for the acknowledgement.
bool is_single_small_batch(std::string_view records) {
  constexpr size_t kSmall = 16 * 1024;
  if (records.empty() || records.size() > kSmall) return false;
  const absl::StatusOr<kafka::BatchView> first = kafka::BatchView::parse(records);
  return first.ok() && first->size() == records.size();
}

bool has_only_markers(std::string_view records) {
  for (kafka::BatchStream batches(records); const auto batch = batches.next();) {
    if (!batch->control()) return false;
  }
  return true;
}

bool has_missed_states(std::optional<PartitionEpoch> seen, PartitionEpoch current) {
  INJECTED_BUG("partition: a replica that is added again keeps its log", return false);
  return !seen.has_value() || current > seen->next();
}

bool cuts_committed_records(const PartitionCore& core, Offset to) {
  INJECTED_BUG("partition: only epochs are compared after an unclean election", return false);
  return to < core.high_watermark();
}

}  // namespace

bool FollowerSync::follows(BrokerId leader) const {
  return replica_.has_log() && core_.role() == Role::kFollowing && core_.leader() == leader;
}

void FollowerSync::after_step(Outcome& outcome) {
  if (outcome.effects.role_changed) {
    reported_.reset();
    reported_compacted_to_ = all_compacted_to_ = Offset{0};
    restart_is_due_ = false;
    pace_ = {};
  }
  if (core_.leader_epoch() != kNoLeaderEpoch) {
    const bool missed_states = has_missed_states(seen_epoch_, core_.partition_epoch());
    seen_epoch_ = core_.partition_epoch();
    // The replica may have been removed and added again. Compaction did not wait for it meanwhile.
    if (outcome.effects.role_changed && missed_states &&
        core_.state().is_adding(replica_.environment().self)) {
      maybe_added_again_ = true;
    }
  }
  if (core_.leading() || core_.has_agreed()) compaction_in_doubt_ = maybe_added_again_ = false;
  if (outcome.effects.role_changed || outcome.follower_news) outcome.news = news_.lock();
}

bool FollowerSync::may_be_elected() const {
  const BrokerId self = replica_.environment().self;
  return core_.state().is_in_sync(self) || std::ranges::count(core_.state().eligible, self) > 0;
}

// Not while the partition lacks a replica in its ISR. Nor in `replicated` mode, where the next
// flush may be a second away.
bool FollowerSync::yields_to_producers() const {
  const metadata::PartitionImage& state = core_.state();
  const PartitionEnvironment& environment = replica_.environment();
  if (!pace_.must_wait(flush_.unflushed_bytes(), environment.unflushed_bytes_max) ||
      !core_.durable() || !state.is_adding(environment.self) || may_be_elected() ||
      state.in_sync.size() < state.replication_factor()) {
    return false;
  }
  reached("partition: the copy for a move waits for its flush");
  return true;
}

FollowerFacts FollowerSync::facts() const {
  const ProducerState& producers = producers_.state();
  // A log that has just restarted has only the producers that it inherited from its remote log.
  const bool has_own_producers = producers.size() > 0 && restarted_in_ != core_.state().lineage;
  return {.local_start = log().local_start(),
          .end = log().end(),
          .high_watermark = core_.high_watermark(),
          .last_record_epoch = log().epoch_before(log().end()),
          .has_agreed = core_.has_agreed(),
          .may_be_elected = may_be_elected(),
          .missed_unclean_election = core_.lineage().value_or(Lineage{0}) < core_.state().lineage,
          .is_compacted = replica_.settings().compacted ||
                          log().compaction().compacted_to() > log().local_start(),
          .is_blank = log().local_start() == log().end() && log().last_epoch() == kNoLeaderEpoch &&
                      !has_own_producers,
          .has_open_transactions = producers.transactions().open_count() > 0,
          .compaction_in_doubt = compaction_in_doubt_,
          .maybe_added_again = maybe_added_again_,
          .restart_is_due = restart_is_due_,
          .restart_is_unsynced = flush_.restart_pending(),
          .keeps_dropped_records = kept_tail_.is_due()};
}

// Usually the position is the log end and the epoch of the last record. A log that must restart
// (follower_plan.h) sends one of two other positions, neither of which counts as progress.
//
// Suppose it ends at 120, and the leader was elected without a comparison of logs and has only 100
// of those records. The offsets 100-119 may have been acknowledged, so they are copied aside first
// (S31). A fetch from kBeyondEveryLog makes the leader say where the logs diverge. If there is
// nothing to copy aside, a fetch without an epoch just returns the leader's log start.
std::optional<FetchPosition> FollowerSync::fetch_position(BrokerId leader) const {
  if (!follows(leader)) return std::nullopt;
  // S20: a write to a full page cache would block the loop. The flush wakes the fetcher again.
  if (flush_.unflushed_bytes() > replica_.environment().unflushed_bytes_max) return std::nullopt;
  if (yields_to_producers()) return std::nullopt;
  // The append would wait for the slow disk under the lock, and so hold up the metadata loop.
  if (has_cut_ && log().has_unsynced_truncation() &&
      core_.is_demoted(replica_.environment().self)) {
    return std::nullopt;
  }
  if (producers_.lacks_batches_below() != kNoOffset) return std::nullopt;  // S42
  const FollowerFacts own = facts();
  FetchPosition position{core_.leader_epoch(),  own.end,
                         own.last_record_epoch, own.local_start,
                         own.high_watermark,    own.has_agreed};
  if (must_find_divergence(own)) {
    position.offset = kBeyondEveryLog;
  } else if (must_restart(own)) {
    // Without an epoch the fetch proves nothing, so the leader cannot add this log to the ISR.
    position.last_epoch = kNoLeaderEpoch;
  }
  position.durable = core_.durable();
  position.on_disk = position.durable && position.agreed && !flush_.restart_pending() &&
                     log().durable_end() == log().end();
  return position;
}

std::optional<AfterFetch> FollowerSync::fetched(BrokerId leader, const FetchPosition& asked,
                                                const FetchedData& data, Outcome& outcome) {
  if (!follows(leader) || core_.leader_epoch() != asked.leader_epoch) return std::nullopt;
  const FollowerFacts own = facts();
  if (!is_current(own, asked)) return std::nullopt;
  LeaderFacts told{.is_out_of_range = data.error == ErrorCode::kOffsetOutOfRange,
                   .local_start = data.local_start};
  if (data.error != ErrorCode::kNone && !told.is_out_of_range) return AfterFetch::kWait;
  if (data.diverging.has_value()) told.agreement_end = agreement_end(*data.diverging);
  if (told.is_out_of_range) told.may_truncate_to_start = core_.may_truncate(data.local_start);
  const FollowerPlan plan = plan_follower(own, asked, told);
  const bool restarts = plan.action == FollowerPlan::Action::kRestart ||
                        plan.action == FollowerPlan::Action::kRestartCompared;
  if (restarts && !log_start_.may_restart(data.local_start)) return AfterFetch::kWait;
  switch (plan.action) {
    case FollowerPlan::Action::kIgnore:
      break;
    case FollowerPlan::Action::kWait:
      return AfterFetch::kWait;
    case FollowerPlan::Action::kAppend:
      return append_fetched(asked, data, outcome);
    case FollowerPlan::Action::kRaiseStart:
      log_start_.follow(plan.offset);
      return AfterFetch::kWait;
    case FollowerPlan::Action::kTruncate:
      return truncate_in_steps(plan.offset, data.local_start, outcome);
    case FollowerPlan::Action::kFindDivergence:
      restart_is_due_ = true;
      return AfterFetch::kContinue;
    case FollowerPlan::Action::kRestart:
      restart_is_due_ |= asked.offset != kBeyondEveryLog;
      if (const auto later = keep_tail(plan.offset, outcome)) return *later;
      [[fallthrough]];
    case FollowerPlan::Action::kRestartCompared:
      return restart(plan.offset, plan.reason, outcome);
  }
  return std::nullopt;
}

// KIP-101 and KIP-279: `leader_end` is where the last shared epoch ends in the leader's log.
// Truncate there, or at the end of our largest epoch that is not above that one.
//
// This can take several fetches. For example:
//
//   follower   epoch 1: offsets 0-9   epoch 3: 10-14
//   leader     epoch 1: offsets 0-4   epoch 2: 5-19    epoch 4: from 20
//
// The follower fetches with last epoch 3. The leader has no epoch 3, and responds that epoch 2 ends
// at 20. The follower has no epoch 2, so it truncates to 10, the end of its epoch 1. It fetches
// again with last epoch 1, learns that epoch 1 ends at 5, and truncates to 5.
Offset FollowerSync::agreement_end(const storage::EpochEnd& leader_end) const {
  const storage::EpochEnd own = log().epoch_end(leader_end.epoch);
  if (own.epoch == leader_end.epoch) return std::min(leader_end.end, own.end);
  return own.end != kNoOffset ? own.end : leader_end.end;
}

AfterFetch FollowerSync::truncate_in_steps(Offset to, Offset leader_start, Outcome& outcome) {
  INJECTED_BUG("partition: a follower never goes below its log start", {
    to = std::max(to, log().local_start());
    if (to >= log().end()) return AfterFetch::kWait;
  });
  to = kept_tail_.next_cut(to);
  if (cuts_committed_records(core_, to)) compaction_in_doubt_ = true;
  if (const auto later = keep_tail(to, outcome)) return *later;
  const FollowerPlan plan = plan_truncation(log().local_start(), to, leader_start);
  if (plan.action != FollowerPlan::Action::kTruncate) {
    if (!check_truncation(to, outcome).ok()) return AfterFetch::kWait;
    return restart(plan.offset, plan.reason, outcome);
  }
  if (absl::Status status = truncate(to, outcome); !status.ok()) {
    if (core_.role() != Role::kFenced) replica_.log_failed(status, "truncating", outcome);
    return AfterFetch::kWait;
  }
  return AfterFetch::kContinue;
}

std::optional<AfterFetch> FollowerSync::keep_tail(Offset from, Outcome& outcome) {
  const absl::StatusOr<bool> kept = kept_tail_.keep(from);
  if (kept.ok()) return *kept ? std::nullopt : std::optional(AfterFetch::kContinue);
  replica_.log_failed(kept.status(), "keeping a copy of truncated records", outcome);
  return AfterFetch::kWait;
}

absl::Status FollowerSync::check_truncation(Offset to, Outcome& outcome) {
  if (!replica_.require(core_.role() == Role::kFollowing, "a leader's log would be truncated")) {
    return absl::FailedPreconditionError("this replica is not a follower");
  }
  if (core_.may_truncate(to)) return absl::OkStatus();
  std::string trouble =
      absl::StrCat("the leader of epoch ", core_.leader_epoch().value(),
                   " has another record below offset ", log().end().value(), " and truncation to ",
                   to.value(), " would drop committed records: the high watermark is ",
                   core_.high_watermark().value(), " and no unclean election has happened since");
  replica_.fence(trouble, outcome);
  return absl::FailedPreconditionError(trouble);
}

absl::Status FollowerSync::truncate(Offset to, Outcome& outcome) {
  RETURN_IF_ERROR(check_truncation(to, outcome));
  LOG(INFO) << replica_.context() << ": truncating from " << log().end() << " to " << to
            << ", where the leader of epoch " << core_.leader_epoch() << " has other records";
  return cut(to, outcome);
}

absl::Status FollowerSync::cut(Offset to, Outcome& outcome) {
  // Recovery trusts the log below the recovery point, so lower the point first. Otherwise, with the
  // point at 100, a truncation to 80 and a crash would look like the loss of 20 synced records.
  RETURN_IF_ERROR(recovery_point_.lower_for_truncation(to));
  const Offset old_end = log().end();
  has_cut_ = false;
  if (absl::Status status = log().truncate(to); !status.ok()) {
    if (log().end() < old_end) core_.truncated(log().end());  // it failed after the cut
    return status;
  }
  reached("partition: a follower cut its log where it diverged");
  core_.truncated(log().end());
  reported_.reset();
  producers_.log_truncated();
  outcome.dirty = has_cut_ = true;
  INJECTED_BUG("partition: remembers what producers wrote and truncation took",
               return absl::OkStatus());
  return producers_.rebuild();
}

// False: the disk is below log.dirs.free.min.bytes. Markers and the coordinators' topics pass, as
// they do on a leader.
bool FollowerSync::reserve_disk_space(std::string_view records) {
  std::atomic<int64_t>* const room = replica_.environment().disk_room;
  if (room == nullptr) return true;
  INJECTED_BUG("partition: a follower ignores the free-space floor", return true);
  if (room->load(std::memory_order_relaxed) <= 0) {
    return is_internal_topic(replica_.context().topic) || has_only_markers(records);
  }
  room->fetch_sub(static_cast<int64_t>(records.size()), std::memory_order_relaxed);
  return true;
}

AfterFetch FollowerSync::append_fetched(const FetchPosition& asked, const FetchedData& data,
                                        Outcome& outcome) {
  // Do this first: advancing the log start may free the space that the append needs.
  log_start_.follow(data.local_start);
  // A follower without room keeps fetching, to learn the high watermark and the log start.
  const bool no_room = !data.records.empty() && !reserve_disk_space(data.records);
  if (!data.records.empty() && !no_room) {
    if (const absl::Status known = producers_.ensure_rebuilt(); !known.ok()) {
      replica_.log_failed(known, "reading what producers wrote", outcome);
      return AfterFetch::kWait;
    }
    if (absl::Status status = begin_with(data.records, outcome); !status.ok()) {
      replica_.log_failed(status, "starting again", outcome);
      return AfterFetch::kWait;
    }
    if (!replica_.require(core_.role() == Role::kFollowing, "a leader copies batches")) {
      return AfterFetch::kWait;
    }
    absl::StatusOr<storage::Appended> appended =
        log().append_as_follower(data.records, replica_.clock().wall());
    if (!appended.ok()) {
      // The batches were corrupted in transit or do not continue this log. Nothing was appended.
      const bool bad_bytes = appended.status().code() == absl::StatusCode::kDataLoss ||
                             appended.status().code() == absl::StatusCode::kInvalidArgument;
      if (bad_bytes) {
        LOG(WARNING) << replica_.context() << ": the records that leader " << core_.leader()
                     << " sent do not continue the log: " << appended.status().message();
      } else {
        replica_.log_failed(appended.status(), "appending fetched records", outcome);
      }
      return AfterFetch::kWait;
    }
    replica_.append_succeeded();
    const uint64_t bytes = producers_.appended(data.records, appended->first, /*copied=*/true);
    if (bytes > 0) flush_.appended(bytes, outcome);
  }
  pace_.fetched(log().end(), data.high_watermark);
  if (asked.on_disk) {
    reported_ =
        DurableReport{asked.leader_epoch, asked.offset, asked.last_epoch, asked.local_start};
  }
  const bool is_first = !core_.has_agreed();
  core_.agreed(replica_.log_view(), data.high_watermark, outcome.effects);
  // A new leader knows no durable ends, so the first agreement in an epoch makes a report due even
  // if nothing is left to flush. After a log restart, `reported_` may come from a late response.
  if ((is_first || !reported_.has_value()) && core_.reports_durable_end())
    outcome.follower_news = true;
  if (no_room) return AfterFetch::kWait;
  return core_.durable() && is_single_small_batch(data.records) ? AfterFetch::kContinueAfterFlush
                                                                : AfterFetch::kContinue;
}

AfterFetch FollowerSync::restart(Offset leader_start, const char* why, Outcome& outcome) {
  LOG(INFO) << replica_.context() << ": starting again at " << leader_start
            << ", the leader's log start; this log held " << log().local_start() << " to "
            << log().end() << ", and " << why;
  if (absl::Status status = restart_log_at(leader_start, outcome); !status.ok()) {
    replica_.log_failed(status, "starting again", outcome);
    return AfterFetch::kWait;
  }
  return AfterFetch::kContinue;
}

absl::Status FollowerSync::restart_log_at(Offset at, Outcome& outcome) {
  // A crash may leave the old log with the lower start. Its snapshots lack the transactions there.
  if (at < log().local_start()) RETURN_IF_ERROR(log().snapshots().drop_all());
  RETURN_IF_ERROR(recovery_point_.lower_for_restart(at));
  const Offset old_end = log().end();
  const absl::Status restarted = log().restart_at(at);
  if (restarted.ok() || log().end() != old_end) core_.truncated(at);
  RETURN_IF_ERROR(restarted);
  producers_.log_restarted();
  restarted_in_ = core_.state().lineage;
  restart_is_due_ = false;
  reported_.reset();
  flush_.log_restarted(outcome);
  if (RemoteLog* remote = replica_.remote()) remote->log_restarted();
  return absl::OkStatus();
}

absl::Status FollowerSync::begin_with(std::string_view records, Outcome& outcome) {
  const absl::StatusOr<kafka::BatchView> first = kafka::BatchView::parse(records);
  if (!first.ok()) return absl::OkStatus();  // the append rejects it
  const FollowerPlan plan =
      plan_append(log().local_start(), log().end(), first->base_offset(), first->last_offset());
  if (plan.action == FollowerPlan::Action::kAppend) return absl::OkStatus();
  reached("partition: a log begins in the middle of a batch");
  return restart_log_at(plan.offset, outcome);
}

// ---- Reports ----

bool FollowerSync::has_compaction_news() const {
  return log().compaction().compacted_to() != reported_compacted_to_;
}

void FollowerSync::tick(Outcome& outcome) const {
  if (follows(core_.leader()) && has_compaction_news()) outcome.follower_news = true;
}

std::optional<DurableReport> FollowerSync::report_due(BrokerId leader) const {
  if (!follows(leader) || !core_.has_agreed() || flush_.restart_pending()) return std::nullopt;
  if (producers_.lacks_batches_below() != kNoOffset) return std::nullopt;
  // In `replicated` mode the leader needs no durable end, but may wait for the log start offset.
  const Offset told_start = reported_.has_value() ? reported_->local_start : Offset{0};
  if (!core_.reports_durable_end() && log().local_start() == told_start && !has_compaction_news())
    return std::nullopt;
  const Offset durable_end = log().durable_end();
  DurableReport due{core_.leader_epoch(), durable_end, log().epoch_before(durable_end),
                    log().local_start()};
  if (has_compaction_news()) due.compacted_to = log().compaction().compacted_to();
  if (reported_ == due) return std::nullopt;
  return due;
}

bool FollowerSync::report_answered(BrokerId leader, const DurableReport& sent,
                                   const DurableReportAnswer& answer, Outcome& outcome) {
  if (!follows(leader) || core_.leader_epoch() != sent.leader_epoch ||
      answer.error != ErrorCode::kNone) {
    return false;
  }
  // A truncation since the report was sent invalidates it.
  if (sent.durable_end <= log().durable_end()) {
    reported_ = sent;
    reported_->compacted_to = kNoOffset;
  }
  if (sent.compacted_to != kNoOffset) reported_compacted_to_ = sent.compacted_to;
  all_compacted_to_ = std::max(answer.all_compacted_to, Offset{0});
  core_.told_high_watermark(answer.leader_epoch, answer.high_watermark, outcome.effects);
  return true;
}

}  // namespace barnabas::partition
