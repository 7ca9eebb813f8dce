#include "broker/scrub/repair_target.h"

#include "broker/partition/shell/locked_replica.h"

namespace barnabas::scrub {

void RepairTarget::inspect(absl::FunctionRef<void(storage::LogDamage&)> use) const {
  partition::ReplicaStep step(parts_);
  if (parts_.replica.is_out_of_service()) return;
  use(parts_.replica.log().damage());
  if (parts_.has_broken_invariant()) parts_.after_step(step.outcome);
}

void RepairTarget::change(Change use) const {
  partition::ReplicaStep step(parts_);
  if (parts_.replica.is_out_of_service()) return;
  const absl::Status status = use(parts_.replica.log().damage());
  if (!status.ok()) parts_.replica.log_failed(status, "repairing", step.outcome);
  parts_.read_repaired(step.outcome);
  step.outcome.dirty = true;
  parts_.after_step(step.outcome);
}

// Drops the snapshots first: after a crash they would hide the transactions that the patch adds.
void RepairTarget::patch(bool transactional, Change use) const {
  partition::ReplicaStep step(parts_);
  partition::Replica& replica = parts_.replica;
  if (replica.is_out_of_service()) return;
  const bool affected = parts_.producers.is_affected_by_patch(transactional);
  absl::Status status = affected ? replica.log().snapshots().drop_all() : absl::OkStatus();
  if (status.ok()) status = use(replica.log().damage());
  if (!status.ok()) replica.log_failed(status, "repairing", step.outcome);
  if (affected && !replica.is_out_of_service()) {
    status = parts_.producers.reread_transactions();
    if (!status.ok()) replica.read_failed(status, "reading transactions", step.outcome);
    parts_.waiters.wake_consumers(step.outcome);
  } else {
    parts_.read_repaired(step.outcome);
  }
  step.outcome.dirty = true;
  parts_.after_step(step.outcome);
}

absl::StatusOr<Buffer> RepairTarget::read_remote_copy(Offset from) const {
  MutexLock lock(parts_.mutex);
  const partition::RemoteLog* const remote = parts_.replica.remote();
  if (remote == nullptr) return absl::NotFoundError("no remote log");
  return remote->read_copy(from);
}

uint64_t RepairTarget::restore_derived_files(Offset segment, bool whole_log) const {
  partition::ReplicaStep step(parts_);
  if (parts_.replica.is_out_of_service()) return 0;
  const absl::StatusOr<uint64_t> restored = parts_.producers.restore_files(segment, whole_log);
  if (!restored.ok()) parts_.replica.read_failed(restored.status(), "checking files", step.outcome);
  step.outcome.dirty = whole_log || restored.value_or(0) > 0;
  parts_.after_step(step.outcome);
  return restored.value_or(0);
}

}  // namespace barnabas::scrub
