#include "broker/partition/shell/locked_replica.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <utility>

#include "common/probe.h"

namespace barnabas::partition {

LockedReplica::LockedReplica(Partition& owner, replication::Follower& as_follower,
                             PartitionContext identity, std::unique_ptr<storage::Log> log,
                             Offset high_watermark, std::optional<Lineage> lineage,
                             metadata::TopicSettings settings)
    : context(std::move(identity)),
      replica(context, std::move(log), high_watermark, lineage, std::move(settings)),
      flush(replica),
      recovery_point(replica),
      producers(replica),
      appender(replica, producers, flush, waiters, traffic),
      log_start(replica, producers, recovery_point, waiters),
      follower(replica, producers, flush, recovery_point, log_start),
      owner_(owner),
      as_follower_(as_follower) {}

// ---- Metadata ----

void LockedReplica::update(const metadata::PartitionImage& state, BrokerEpoch own_epoch,
                           const std::map<BrokerId, BrokerEpoch>& epochs, Outcome& outcome) {
  const bool is_elected = state.leader == context.environment.self &&
                          state.leader_epoch > replica.core().leader_epoch();
  const bool restarted = is_elected && prepare_to_lead(state, outcome);
  replica.update(state, own_epoch, epochs, traffic, outcome);
  if (restarted) replica.core().restarted_at(replica.log().local_start());
  for (PartitionFeature* feature : context.environment.features) {
    feature->state_changed(*this, outcome);
  }
  // A follower that has left the ISR must send a new request before it may rejoin.
  if (state.in_sync.size() < state.replicas.size()) waiters.wake_replicas(outcome);
  INJECTED_BUG("partition: truncates to the high watermark", {
    if (outcome.effects.role_changed && replica.core().role() == Role::kFollowing) {
      follower.truncate(replica.core().high_watermark(), outcome).IgnoreError();
    }
  });
  after_step(outcome);
  take_over(outcome);
}

bool LockedReplica::prepare_to_lead(const metadata::PartitionImage& state, Outcome& outcome) {
  bool restarted = false;
  for (const PartitionFeature* feature : context.environment.features) {
    if (replica.is_out_of_service()) break;
    const LeaderPlan plan = with_history(
        replica.log(), [&](const LogHistory& log) { return feature->plan_leadership(log, state); });
    if (plan.action == LeaderPlan::Action::kKeep) continue;
    LOG(WARNING) << context << ": " << plan.reason;
    const bool restarts = plan.action == LeaderPlan::Action::kRestart;
    const absl::Status status = restarts ? follower.restart_log_at(plan.offset, outcome)
                                         : follower.cut(plan.offset, outcome);
    if (!status.ok()) {
      replica.fence_for_error(absl::StrCat(plan.reason, ": ", status.message()), outcome);
    }
    restarted |= restarts && status.ok();
  }
  return restarted;
}

// ---- Effects ----

bool LockedReplica::has_broken_invariant() const {
  return replica.has_broken_invariant() || producers.broken_invariant() != nullptr;
}

const char* LockedReplica::check_invariants() {
  if (replica.is_out_of_service()) return nullptr;
  const char* const broken = producers.broken_invariant();
  return broken != nullptr ? broken : replica.check_invariants();
}

void LockedReplica::after_step(Outcome& outcome) {
  replica.begin_epoch(outcome);
  if (const char* const broken = check_invariants()) {
    replica.fence(absl::StrCat("broken invariant: ", broken), outcome);
  }
  producers.after_step();
  appender.after_step(outcome);
  if (outcome.effects.high_watermark_moved) waiters.wake_consumers(outcome);
  if (outcome.effects.role_changed) waiters.wake_all(outcome);
  follower.after_step(outcome);
  log_start.after_step(outcome);
  if (activity.quiet() && replica.has_log()) {
    outcome.became_active |= activity.wake_if_changed(replica, has_upkeep_work());
  }
}

void LockedReplica::take_over(Outcome& outcome) {
  if (!appender.must_take_over()) return;
  appender.take_over(/*for_write=*/false, outcome);
  after_step(outcome);
}

void LockedReplica::read_repaired(Outcome& outcome) {
  if (replica.is_out_of_service()) return;
  const absl::StatusOr<bool> looked = producers.read_repaired();
  if (!looked.ok()) replica.read_failed(looked.status(), "reading transactions", outcome);
  // The last stable offset may have moved.
  if (looked.value_or(false)) waiters.wake_consumers(outcome);
}

bool LockedReplica::has_upkeep_work() const {
  return replica.is_out_of_service() || replica.core().needs_ticks(replica.log_view()) ||
         flush.unflushed_bytes() > 0 || replica.log().has_deletions() ||
         log_start.due().has_value();
}

void LockedReplica::carry_out(Outcome outcome) {
  const PartitionEnvironment& environment = context.environment;
  const std::shared_ptr<Partition> self = owner_.shared_from_this();
  if (outcome.became_active && environment.active != nullptr) environment.active->add_active(self);
  if (outcome.dirty) environment.flusher.dirty(self);
  for (const Delivery& late : outcome.deliveries) {
    if (late.is_produce && late.answer.error != kafka::ErrorCode::kNone) {
      traffic.failed_produce_requests.add(1);
    }
  }
  if (!outcome.deliveries.empty()) deliver(std::move(outcome.deliveries));
  for (auto& [loop, task] : outcome.tasks) loop->post(std::move(task));
  for (const std::weak_ptr<Waiter>& waiter : outcome.wake) {
    if (std::shared_ptr<Waiter> alive = waiter.lock()) alive->wake();
  }
  if (outcome.effects.propose.has_value()) {
    environment.proposer.propose(std::move(*outcome.effects.propose));
  }
  if (outcome.news != nullptr) {
    outcome.news->flushed(std::shared_ptr<replication::Follower>(self, &as_follower_));
  }
  if (outcome.timer_loop != nullptr) set_deadline_timer(*outcome.timer_loop, outcome.timer_at);
  if (!outcome.start_due) return;
  if (environment.log_starts != nullptr) return environment.log_starts->wanted(context.id);
  ReplicaStep step(*this);
  const std::optional<Offset> due = log_start.due();
  if (!due.has_value()) return;
  recovery_point.promise_start(*due);
  if (log_start.move(*due, step.outcome)) after_step(step.outcome);
}

void LockedReplica::set_deadline_timer(Executor& loop, Instant at) {
  auto arm = [weak = owner_.weak_from_this(), &loop, at] {
    loop.at(at, [weak, &loop, at] {
      const std::shared_ptr<Partition> alive = weak.lock();
      if (alive == nullptr) return;
      LockedReplica& parts = alive->locked();
      ReplicaStep step(parts);
      parts.appender.deadline_passed(loop, at, step.outcome);
    });
  };
  if (loop.here()) {
    arm();
  } else {
    loop.post(std::move(arm));
  }
}

}  // namespace barnabas::partition
