#include "broker/partition/replica/log_start_mover.h"

#include <glog/logging.h>

#include <utility>

#include "common/probe.h"

namespace barnabas::partition {

using kafka::ErrorCode;

namespace {

// The active segment is never deleted, so it must roll to free its space.
absl::Status free_active_segment(storage::Log& log) {
  INJECTED_BUG("partition: a trim keeps the active segment", return absl::OkStatus());
  return log.roll_if_all_deleted();
}

}  // namespace

Offset LogStartMover::wanted_start() const {
  return std::max(log().local_start(), std::min(wanted_start_, replica_.committed_end()));
}

void LogStartMover::follow(Offset leader_start) {
  if (leader_start == kNoOffset) return;
  RemoteLog* const remote = replica_.remote();
  remote == nullptr ? want(leader_start) : remote->peer_starts_at(leader_start);
}

bool LogStartMover::may_restart(Offset leader_start) {
  if (replica_.remote() == nullptr) return true;
  follow(leader_start);
  return std::min(leader_start, log().end()) <=
         std::max(log().local_start(), replica_.remote()->allowed_local_start());
}

// An earlier leader deleted these records, and this leader missed that. The follower is in the ISR
// or ELR (replica_reads.cc), so it cannot copy them again, and would delete them once elected.
void LogStartMover::adopt(Offset start) {
  if (start <= log().local_start() || !core_.leading() || start > core_.epoch_start()) return;
  INJECTED_BUG("partition: a leader keeps what its ISR has deleted", return);
  // Below an empty remote log, the follower's start is a trim from before the topic had one.
  RemoteLog* const remote = replica_.remote();
  const bool is_trim = remote == nullptr || remote->range().start == remote->range().end;
  is_trim ? want(start) : remote->peer_starts_at(start);
}

void LogStartMover::ask_for_start(Outcome& outcome) {
  if (wanted_start_ <= log().local_start() || wanted_start_ <= asked_start_) return;
  const Offset due = wanted_start();
  if (due <= log().local_start() || due <= asked_start_) return;
  asked_start_ = due;
  outcome.start_due = true;
}

std::optional<Offset> LogStartMover::due() const {
  if (replica_.is_out_of_service()) return std::nullopt;
  const Offset due = wanted_start();
  return due > log().local_start() ? std::optional<Offset>(due) : std::nullopt;
}

bool LogStartMover::move(Offset to, Outcome& outcome) {
  if (replica_.is_out_of_service()) return false;
  // Check the target again: a new leader with a different log may have been elected meanwhile.
  to = std::min(to, wanted_start());
  if (to <= log().local_start()) return false;
  if (!replica_.require(to <= core_.high_watermark(), "uncommitted records would be deleted")) {
    return true;
  }
  // The new start is checkpointed, so a truncation below it must first lower the checkpoint.
  recovery_point_.raise(to);
  producers_.before_log_start_moves(to);
  absl::Status status = log().advance_start(to);
  producers_.log_start_moved();
  if (status.ok()) status = free_active_segment(log());
  outcome.dirty = true;
  if (!status.ok()) replica_.log_failed(status, "dropping old records", outcome);
  // Consumers below the new start get an error, and followers learn the new start.
  waiters_.wake_all(outcome);
  if (core_.role() == Role::kFollowing) outcome.follower_news = true;
  return true;
}

void LogStartMover::after_step(Outcome& outcome) {
  if (outcome.effects.role_changed) {
    // A new leader decides for itself, and a follower follows the new leader.
    wanted_start_ = asked_start_ = Offset{0};
  }
  if (RemoteLog* remote = replica_.remote()) {
    if (outcome.effects.role_changed) remote->role_changed();
    want(remote->allowed_local_start());
  }
  answer_deletes(outcome);
  if (!replica_.is_out_of_service()) ask_for_start(outcome);
}

void LogStartMover::tick(Instant now, Outcome& outcome) {
  fail_due(now, outcome);
  asked_start_ = Offset{0};  // retries a checkpoint that failed
}

// ---- Retention ----

void LogStartMover::check_retention(Outcome& outcome) {
  absl::Status status = log().roll_if_all_deleted();
  if (status.ok()) status = log().drop_idle_index();
  if (!status.ok()) {
    replica_.log_failed(status, "rolling an idle segment", outcome);
  }
  outcome.dirty = true;
  if (core_.leading() && replica_.remote() != nullptr) {
    status = replica_.remote()->check_retention();
    if (!status.ok()) replica_.read_failed(status, "applying retention", outcome);
  } else if (core_.leading() && replica_.write_policy().has_local_retention) {
    const absl::StatusOr<Offset> to = log().retention_start(
        {replica_.settings().retention_ms, replica_.settings().retention_bytes},
        replica_.committed_end(), replica_.expiry_time());
    if (!to.ok()) {
      replica_.read_failed(to.status(), "applying retention", outcome);
    } else if (*to > log().local_start()) {
      LOG(INFO) << replica_.context() << ": records " << log().local_start() << " to " << *to
                << " are no longer kept (retention.ms=" << replica_.settings().retention_ms
                << ", retention.bytes=" << replica_.settings().retention_bytes << ")";
      want(*to);
    }
  }
}

// ---- DeleteRecords ----

std::optional<DeleteRecordsResult> LogStartMover::delete_records(Offset to, Instant deadline,
                                                                 Executor& loop,
                                                                 DeleteRecordsDone done) {
  DeleteRecordsResult answer;
  answer.error = replica_.check_epoch(kNoLeaderEpoch);
  const bool is_only_compacted = replica_.settings().compacted && !replica_.settings().deletes;
  if (answer.error == ErrorCode::kNone && (is_only_compacted || replica_.write_policy().is_copy)) {
    answer.error = ErrorCode::kPolicyViolation;
  }
  if (answer.error != ErrorCode::kNone) return answer;
  if (to == kNoOffset) to = core_.high_watermark();
  if (to < Offset{0} || to > core_.high_watermark()) {
    answer.error = ErrorCode::kOffsetOutOfRange;
    return answer;
  }
  trim(to);
  deletes_.park({to, deadline, &loop, std::move(done)});
  return std::nullopt;
}

void LogStartMover::trim(Offset to) {
  replica_.remote() == nullptr ? want(to) : replica_.remote()->raise_log_start(to);
}

Offset LogStartMover::low_watermark() const {
  const Offset local = core_.lowest_start(log().local_start());
  return replica_.remote() == nullptr ? local : std::min(local, replica_.remote()->range().start);
}

void LogStartMover::answer_deletes(Outcome& outcome) {
  if (deletes_.empty()) return;
  if (!replica_.has_log() || !core_.leading()) {
    deletes_.fail_all(ErrorCode::kNotLeaderOrFollower, outcome.tasks);
  } else {
    deletes_.release(low_watermark(), outcome.tasks);
  }
}

void LogStartMover::fail_due(Instant now, Outcome& outcome) {
  deletes_.fail_due(now, low_watermark(), outcome.tasks);
}

}  // namespace barnabas::partition
