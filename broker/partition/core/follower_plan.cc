#include "broker/partition/core/follower_plan.h"

#include "common/probe.h"

namespace barnabas::partition {
namespace {

using FollowerAction = FollowerPlan::Action;

constexpr char kMayDiffer[] = "it cannot be continued after an unclean election or a move";

bool may_hold_lost_history(const FollowerFacts& log) {
  INJECTED_BUG("partition: only epochs are compared after an unclean election", return false);
  if (!log.missed_unclean_election) return false;
  if (log.is_compacted) return true;
  INJECTED_BUG("partition: a follower never goes below its log start", return false);
  // An empty log has no record to compare, but it still has producers and transactions.
  return log.local_start == log.end;
}

bool has_records_to_keep(const FollowerFacts& log) {
  return log.keeps_dropped_records && log.last_record_epoch != kNoLeaderEpoch;
}

FollowerPlan plan_restart(const FollowerFacts& log, Offset at, const char* reason) {
  return {has_records_to_keep(log) ? FollowerAction::kFindDivergence : FollowerAction::kRestart, at,
          reason};
}

// The leader cannot continue this log (must_start_again() in replica_reads.cc).
FollowerPlan plan_out_of_range(const FollowerFacts& log, const replication::FetchPosition& asked,
                               const LeaderFacts& leader) {
  if (leader.local_start == kNoOffset) return {FollowerAction::kWait};
  if (leader.local_start > asked.offset) {
    return plan_restart(log, leader.local_start, "the leader has deleted the records that follow");
  }
  // The leader's log is older than this one, and says nothing about it.
  if (asked.last_epoch > asked.leader_epoch) return {FollowerAction::kWait};
  if (leader.local_start < log.local_start) {
    if (log.may_be_elected && !leader.may_truncate_to_start) return {FollowerAction::kWait};
    return plan_restart(log, leader.local_start, "the leader has records that were deleted here");
  }
  if (leader.local_start < asked.offset || log.local_start == log.end)
    return {FollowerAction::kWait};
  // Everything here is committed, so its producers and transactions are still the leader's.
  if (log.high_watermark >= log.end && !log.missed_unclean_election) {
    return {FollowerAction::kRaiseStart, leader.local_start};
  }
  return plan_restart(log, leader.local_start,
                      "the leader has deleted the records to compare it with");
}

}  // namespace

bool must_restart(const FollowerFacts& log) {
  if (log.has_agreed || log.may_be_elected || log.is_blank) return false;
  // The topic may have been compacted while the replica was away, and a marker removed.
  const bool may_hang = log.maybe_added_again && log.has_open_transactions;
  return may_hold_lost_history(log) || may_hang ||
         (log.is_compacted && (log.compaction_in_doubt || log.maybe_added_again));
}

bool must_find_divergence(const FollowerFacts& log) {
  return (log.restart_is_due || must_restart(log)) && has_records_to_keep(log);
}

FollowerPlan plan_truncation(Offset start, Offset to, Offset leader_start) {
  if (to >= start) return {FollowerAction::kTruncate, to};
  return {FollowerAction::kRestartCompared, leader_start != kNoOffset ? leader_start : to,
          "it diverges below its own log start"};
}

FollowerPlan plan_append(Offset start, Offset end, Offset first, Offset last) {
  if (start != end || first >= end || last < end) return {FollowerAction::kAppend};
  return {FollowerAction::kRestartCompared, first, "the leader's log starts inside a batch"};
}

bool is_current(const FollowerFacts& log, const replication::FetchPosition& asked) {
  if (asked.offset != kBeyondEveryLog) return asked.offset == log.end;
  return must_find_divergence(log) && asked.last_epoch == log.last_record_epoch;
}

FollowerPlan plan_follower(const FollowerFacts& log, const replication::FetchPosition& asked,
                           const LeaderFacts& leader) {
  const Offset leader_start =
      leader.local_start != kNoOffset ? leader.local_start : log.local_start;
  const bool diverges = leader.agreement_end.value_or(log.end) < log.end;
  if (asked.offset == kBeyondEveryLog) {
    if (diverges) return {FollowerAction::kTruncate, *leader.agreement_end};
    // Without an answer the leader has deleted the epoch, and with it the older records here.
    return {leader.agreement_end.has_value() ? FollowerAction::kRestartCompared
                                             : FollowerAction::kRestart,
            leader_start, kMayDiffer};
  }
  if (asked.last_epoch == kNoLeaderEpoch) {
    if (must_restart(log)) return plan_restart(log, leader_start, kMayDiffer);
    if (log.last_record_epoch != kNoLeaderEpoch) return {FollowerAction::kIgnore};  // not compared
  }
  if (leader.is_out_of_range) return plan_out_of_range(log, asked, leader);
  if (diverges) return {FollowerAction::kTruncate, *leader.agreement_end};
  if (leader.agreement_end.has_value()) return {FollowerAction::kWait};
  // The checkpoint must not name the new lineage while a crash can bring the old log back.
  if (log.restart_is_unsynced && log.missed_unclean_election) return {FollowerAction::kWait};
  return {FollowerAction::kAppend};
}

}  // namespace barnabas::partition
