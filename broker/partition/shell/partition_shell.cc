#include "broker/partition/shell/partition_shell.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "broker/partition/shell/produce_validation.h"
#include "broker/partition/shell/replica_reads.h"
#include "common/status.h"

namespace barnabas::partition {

using kafka::ErrorCode;

namespace {

// `step(unlocked)` takes the partition's lock. If it needs records from a file, they are read and
// checked without the lock, and the step runs again on the replica's state at that time.
template <class Step>
auto read_between_steps(storage::ColdBytes* cold, Step step) {
  storage::FileRead unlocked;
  auto result = step(unlocked);
  if (!unlocked.is_due()) return result;
  unlocked.run(cold);
  if (cold == nullptr || !cold->missed()) result = step(unlocked);
  return result;
}

}  // namespace

absl::StatusOr<std::shared_ptr<PartitionShell>> PartitionShell::open(
    PartitionEnvironment environment, metadata::TopicPartition id, std::string topic,
    std::unique_ptr<storage::Log> log, Offset high_watermark, std::optional<Lineage> lineage,
    metadata::TopicSettings settings) {
  // The checkpoint is only a past high watermark, so clamp it to the log's range. Records lost in
  // an unclean stop must be replicated again.
  const Offset mark = std::clamp(high_watermark, log->local_start(), log->end());
  log->assume_pinned();
  auto shell = std::make_shared<PartitionShell>(std::move(environment), id, std::move(topic),
                                                std::move(log), mark, lineage, std::move(settings));
  MutexLock lock(shell->parts_.mutex);
  RETURN_IF_ERROR(shell->parts_.producers.rebuild());
  return shell;
}

PartitionShell::PartitionShell(PartitionEnvironment environment, metadata::TopicPartition id,
                               std::string topic, std::unique_ptr<storage::Log> log,
                               Offset high_watermark, std::optional<Lineage> lineage,
                               metadata::TopicSettings settings)
    : parts_(*this, *this, {std::move(environment), id, std::move(topic)}, std::move(log),
             high_watermark, lineage, std::move(settings)) {}

// ---- Metadata ----

void PartitionShell::set_demoted(std::vector<BrokerId> replicas) {
  MutexLock lock(parts_.mutex);
  parts_.replica.core().set_demoted(std::move(replicas));
}

void PartitionShell::update(const metadata::PartitionImage& state, BrokerEpoch own_epoch,
                            const std::map<BrokerId, BrokerEpoch>& epochs) {
  ReplicaStep step(parts_);
  if (parts_.replica.has_log()) parts_.update(state, own_epoch, epochs, step.outcome);
}

void PartitionShell::update_settings(const metadata::TopicSettings& settings) {
  ReplicaStep step(parts_);
  if (!parts_.replica.has_log()) return;
  parts_.replica.update_settings(settings, step.outcome);
  parts_.after_step(step.outcome);
}

void PartitionShell::proposal_answered(const InSyncProposal& proposal,
                                       std::optional<kafka::ErrorCode> error) {
  ReplicaStep step(parts_);
  if (parts_.replica.is_out_of_service()) return;
  parts_.replica.core().answered(proposal, error, parts_.replica.log_view(),
                                 parts_.replica.clock().now(), step.outcome.effects);
  parts_.after_step(step.outcome);
}

// ---- Produce ----

std::string PartitionShell::why_read_only() const {
  MutexLock lock(parts_.mutex);
  return parts_.replica.write_policy().refusal;
}

std::optional<ProduceResult> PartitionShell::produce_within(WorkAllowance& allowance,
                                                            const Buffer& records,
                                                            kafka::RecordCheck* check,
                                                            const TransactionGuard* guard,
                                                            int16_t acks, Instant deadline,
                                                            Executor& loop, ProduceDone done) {
  allowance.is_exceeded = false;
  std::optional<ProduceResult> answer =
      validate_and_append(allowance, records, check, guard, acks, deadline, loop, std::move(done));
  if (!allowance.is_exceeded) parts_.traffic.produce_requests.add(1);
  if (answer.has_value() && answer->error != ErrorCode::kNone)
    parts_.traffic.failed_produce_requests.add(1);
  return answer;
}

std::optional<ProduceResult> PartitionShell::validate_and_append(WorkAllowance& allowance,
                                                                 const Buffer& records,
                                                                 kafka::RecordCheck* check,
                                                                 const TransactionGuard* guard,
                                                                 int16_t acks, Instant deadline,
                                                                 Executor& loop, ProduceDone done) {
  std::shared_ptr<const metadata::TopicSettings> settings;
  {
    // Reject early: validation is expensive.
    MutexLock lock(parts_.mutex);
    if (auto error = parts_.appender.reject_early(records, acks)) return error;
    settings = parts_.replica.share_settings();
  }

  CheckedBatch checked;
  const WallTime now = parts_.context.environment.clock.wall();
  if (auto error = validate_produce(records.view(), *settings, now, checked, &allowance, check)) {
    if (allowance.is_exceeded) return std::nullopt;
    const auto batch = kafka::BatchView::parse(records.view());
    MutexLock lock(parts_.mutex);
    parts_.appender.remember_invalid_batch(
        batch.ok() ? batch->producer_id() : kNoProducerId,
        !batch.ok() || error->error == kafka::ErrorCode::kCorruptMessage);
    return error;
  }

  ReplicaStep step(parts_);
  std::optional<ProduceResult> answer = parts_.appender.append(checked, guard, allowance.user, acks,
                                                               deadline, loop, done, step.outcome);
  if (parts_.replica.has_log()) parts_.after_step(step.outcome);
  return answer;
}

void PartitionShell::was_refused(const Buffer& records, ErrorCode error) {
  parts_.traffic.produce_requests.add(1);
  parts_.traffic.failed_produce_requests.add(1);
  const absl::StatusOr<kafka::BatchView> batch = kafka::BatchView::parse(records.view());
  if (!batch.ok()) return;
  MutexLock lock(parts_.mutex);
  parts_.appender.remember_refused(*batch, error);
}

void PartitionShell::note_refused(const RefusedBatch& batch) {
  MutexLock lock(parts_.mutex);
  parts_.appender.remember_refused(batch);
}

// ---- Reads ----

FetchResult PartitionShell::fetch(const FetchArgs& args) {
  parts_.traffic.lookups.add(1);
  const auto read = [&](storage::ColdBytes* cold) {
    return read_between_steps(
        cold, [&](storage::FileRead& unlocked) { return look_up(args, cold, unlocked); });
  };
  FetchResult answer = args.cold != nullptr ? read(args.cold) : storage::read_around_lock(read);
  if (answer.remote != nullptr) std::exchange(answer.remote, nullptr)->fetch(args, answer);
  if (!answer.records.empty())
    parts_.traffic.bytes_read.add(static_cast<int64_t>(answer.records.size()));
  return answer;
}

void PartitionShell::count_fetch(const FetchResult& answer) {
  parts_.traffic.fetch_requests.add(1);
  parts_.traffic.bytes_out.add(static_cast<int64_t>(answer.records.size()));
  if (answer.error != ErrorCode::kNone) parts_.traffic.failed_fetch_requests.add(1);
}

FetchResult PartitionShell::look_up(const FetchArgs& args, storage::ColdBytes* cold,
                                    storage::FileRead& unlocked) {
  Outcome outcome;
  FetchResult answer;
  {
    MutexLock lock(parts_.mutex);
    if (!serve_fetch(parts_.replica, parts_.producers, args, cold, unlocked, answer, outcome)) {
      return answer;
    }
    // A consumer's read changes nothing, unless it finds the replica broken.
    if (!args.replica.has_value() && !outcome.effects.role_changed &&
        !parts_.has_broken_invariant()) {
      return answer;
    }
    if (args.replica.has_value()) parts_.log_start.adopt(args.local_start);
    parts_.after_step(outcome);
  }
  parts_.carry_out(std::move(outcome));
  return answer;
}

bool PartitionShell::watch(const FetchArgs& args, const std::weak_ptr<Waiter>& waiter) {
  parts_.traffic.lookups.add(1);
  MutexLock lock(parts_.mutex);
  // The end of a remote read wakes the consumers under this lock, so none is missed.
  const bool is_local = args.replica.has_value() || args.with_emptied ||
                        parts_.replica.check_epoch(args.leader_epoch) != ErrorCode::kNone;
  const auto remote = is_local ? nullptr : parts_.replica.remote_reader();
  if (remote != nullptr && remote->holds(args.offset)
          ? remote->is_ready(args.offset)
          : fetch_is_ready(parts_.replica, parts_.producers, args)) {
    return true;
  }
  parts_.waiters.add(waiter, args.replica.has_value());
  return false;
}

bool PartitionShell::await_acknowledged(Offset end, Instant deadline, Executor& loop,
                                        CommitDone done) {
  ReplicaStep step(parts_);
  return parts_.appender.await_acknowledged(end, deadline, loop, done, step.outcome);
}

ListOffsetsResult PartitionShell::list_offsets(const ListOffsetsArgs& args) {
  std::shared_ptr<const RemoteReader> remote;
  storage::TimestampSearch search;
  const auto attempt = [&](storage::ColdBytes* cold) {
    ReplicaStep step(parts_);
    ListOffsetsResult local =
        serve_list_offsets(parts_.replica, parts_.producers, args, cold, search, step.outcome);
    remote = parts_.replica.remote_reader();
    parts_.after_step(step.outcome);
    return local;
  };
  ListOffsetsResult answer = storage::read_around_lock(attempt);
  while (search.deferred.is_due()) {
    search.deferred.run();
    answer = storage::read_around_lock(attempt);
  }
  if (remote != nullptr && answer.error == ErrorCode::kNone) remote->list_offsets(args, answer);
  return answer;
}

EpochEndResult PartitionShell::epoch_end(LeaderEpoch asked, LeaderEpoch current) {
  MutexLock lock(parts_.mutex);
  const EpochEndResult local = serve_epoch_end(parts_.replica, asked, current);
  if (local.error != ErrorCode::kNone || asked == kNoLeaderEpoch) return local;
  const auto remote = parts_.replica.remote_reader();
  if (remote == nullptr) return local;
  if (asked >= parts_.replica.log().first_epoch()) return local;
  return remote->epoch_end(asked);
}

DurableReportAnswer PartitionShell::report(const ReplicaIdentity& from,
                                           const DurableReport& report) {
  ReplicaStep step(parts_);
  DurableReportAnswer answer;
  if (!serve_report(parts_.replica, from, report, answer, step.outcome)) return answer;
  parts_.after_step(step.outcome);
  return answer;
}

absl::StatusOr<Buffer> PartitionShell::read_log(Offset from, size_t max_bytes, Offset below) {
  if (const auto remote = remote_reader(); remote != nullptr && remote->holds(from)) {
    return remote->read(from, max_bytes, below);
  }
  return storage::read_around_lock([&](storage::ColdBytes* cold) {
    return read_between_steps(cold, [&](storage::FileRead& unlocked) -> absl::StatusOr<Buffer> {
      ReplicaStep step(parts_);
      if (!parts_.replica.has_log()) return absl::NotFoundError("deleted");
      absl::StatusOr<Buffer> got =
          serve_read_log(parts_.replica, from, max_bytes, below, cold, unlocked, step.outcome);
      parts_.after_step(step.outcome);
      return got;
    });
  });
}

std::optional<int64_t> PartitionShell::timestamp_near(Offset offset) {
  if (const auto remote = remote_reader(); remote != nullptr && remote->holds(offset)) {
    return remote->timestamp_near(offset);
  }
  const absl::StatusOr<Buffer> bytes = read_log(offset, 1, Offset{INT64_MAX});
  if (!bytes.ok()) return std::nullopt;
  const absl::StatusOr<kafka::BatchView> batch = kafka::BatchView::parse(bytes->view());
  if (!batch.ok()) return std::nullopt;
  return batch->first_timestamp();
}

std::shared_ptr<const RemoteReader> PartitionShell::remote_reader() const {
  MutexLock lock(parts_.mutex);
  return parts_.replica.remote_reader();
}

// ---- Following ----

void PartitionShell::set_flush_listener(std::weak_ptr<FollowerListener> news) {
  MutexLock lock(parts_.mutex);
  parts_.follower.set_flush_listener(std::move(news));
}

std::optional<FetchPosition> PartitionShell::fetch_position(BrokerId leader) {
  MutexLock lock(parts_.mutex);
  return parts_.follower.fetch_position(leader);
}

AfterFetch PartitionShell::fetched(BrokerId leader, const FetchPosition& asked,
                                   const FetchedData& data) {
  ReplicaStep step(parts_);
  std::optional<AfterFetch> next = parts_.follower.fetched(leader, asked, data, step.outcome);
  if (!next.has_value()) return AfterFetch::kContinue;
  parts_.after_step(step.outcome);
  return *next;
}

std::optional<DurableReport> PartitionShell::report_due(BrokerId leader) {
  MutexLock lock(parts_.mutex);
  return parts_.follower.report_due(leader);
}

void PartitionShell::report_answered(BrokerId leader, const DurableReport& sent,
                                     const DurableReportAnswer& answer) {
  ReplicaStep step(parts_);
  if (!parts_.follower.report_answered(leader, sent, answer, step.outcome)) return;
  parts_.after_step(step.outcome);
}

// ---- Flushes and checkpoints ----

std::optional<storage::FlushWork> PartitionShell::begin_flush(size_t journal_room) {
  MutexLock lock(parts_.mutex);
  return parts_.flush.begin_flush(journal_room);
}

void PartitionShell::flushed(const storage::FlushTicket& ticket, const absl::Status& status) {
  ReplicaStep step(parts_);
  if (!parts_.replica.has_log()) return;
  parts_.flush.flushed(ticket, status, step.outcome);
  parts_.after_step(step.outcome);
}

CheckpointView PartitionShell::checkpoint() {
  ReplicaStep step(parts_);
  if (!parts_.replica.has_log()) return {};
  const CheckpointView out = parts_.recovery_point.checkpoint(parts_.flush.restart_pending());
  parts_.producers.at_checkpoint(parts_.flush.appended_bytes());
  // The index only speeds up the next start, and the next checkpoint retries.
  if (!parts_.replica.is_out_of_service()) {
    parts_.replica.log().save_index(parts_.context.environment.rescan_bytes).IgnoreError();
  }
  if (parts_.has_broken_invariant()) parts_.after_step(step.outcome);
  return out;
}

void PartitionShell::set_recovery_point(Offset recovery_point) {
  MutexLock lock(parts_.mutex);
  parts_.recovery_point.set(recovery_point);
}

void PartitionShell::reject_epochs_from(LeaderEpoch epoch) {
  ReplicaStep step(parts_);
  if (parts_.replica.is_out_of_service()) return;
  const absl::Status status = parts_.replica.log().damage().reject_epochs_from(epoch);
  if (!status.ok()) parts_.replica.log_failed(status, "repairing", step.outcome);
  parts_.read_repaired(step.outcome);
  step.outcome.dirty = true;
  parts_.after_step(step.outcome);
}

void PartitionShell::void_journal() {
  MutexLock lock(parts_.mutex);
  if (!parts_.replica.is_out_of_service()) parts_.replica.log().void_journal();
}

// ---- Stop ----

absl::Status PartitionShell::close(absl::FunctionRef<void(const storage::Log&)> closed) {
  ReplicaStep step(parts_);
  if (!parts_.replica.has_log()) return absl::OkStatus();
  if (parts_.replica.is_out_of_service())
    return absl::FailedPreconditionError(parts_.replica.core().trouble());
  parts_.producers.before_close();
  absl::Status status = parts_.replica.close(step.outcome);
  if (status.ok()) closed(parts_.replica.log());
  parts_.after_step(step.outcome);
  return status;
}

bool PartitionShell::may_open_again() const {
  MutexLock lock(parts_.mutex);
  const Replica& replica = parts_.replica;
  return replica.has_log() && replica.is_fenced_for_error() && replica.disk_failure().ok() &&
         !parts_.has_broken_invariant();
}

absl::StatusOr<CheckpointView> PartitionShell::close_files() {
  ReplicaStep step(parts_);
  if (!parts_.replica.has_log()) return absl::FailedPreconditionError("the replica is deleted");
  RETURN_IF_ERROR(parts_.replica.log().close_files());
  const bool restart_pending = parts_.flush.restart_pending();
  CheckpointView out = parts_.recovery_point.checkpoint(restart_pending);
  if (!restart_pending)
    out.recovery_point = std::min(out.high_watermark, parts_.replica.log().end());
  return out;
}

void PartitionShell::abandon() {
  ReplicaStep step(parts_);
  if (!parts_.replica.has_log()) return;
  parts_.replica.core().fence("deleted", step.outcome.effects);
  parts_.after_step(step.outcome);
  parts_.replica.drop_log();
}

// ---- Views ----

PartitionView PartitionShell::view() const {
  MutexLock lock(parts_.mutex);
  PartitionView out = parts_.replica.view();
  out.traffic = parts_.traffic.view();
  parts_.producers.add_to(out);
  return out;
}

bool PartitionShell::damaged() const {
  MutexLock lock(parts_.mutex);
  return parts_.replica.damaged();
}

absl::Status PartitionShell::disk_failure() const {
  MutexLock lock(parts_.mutex);
  return parts_.replica.disk_failure();
}

metadata::PartitionImage PartitionShell::committed() const {
  MutexLock lock(parts_.mutex);
  return parts_.replica.core().state();
}

BrokerId PartitionShell::leader() const {
  MutexLock lock(parts_.mutex);
  return parts_.replica.core().leader();
}

}  // namespace barnabas::partition
