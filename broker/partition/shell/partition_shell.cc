#include "broker/partition/shell/partition_shell.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "broker/partition/shell/produce_validation.h"
#include "broker/partition/shell/replica_reads.h"
#include "common/probe.h"
#include "common/status.h"

namespace barnabas::partition {

using kafka::ErrorCode;

absl::StatusOr<std::shared_ptr<Partition>> Partition::open(
    PartitionEnvironment environment, metadata::TopicPartition id, std::string topic,
    std::unique_ptr<storage::Log> log, Offset high_watermark, metadata::TopicSettings settings) {
  return PartitionShell::open(environment, id, std::move(topic), std::move(log), high_watermark,
                              std::nullopt, std::move(settings));
}

absl::StatusOr<std::shared_ptr<PartitionShell>> PartitionShell::open(
    PartitionEnvironment environment, metadata::TopicPartition id, std::string topic,
    std::unique_ptr<storage::Log> log, Offset high_watermark, std::optional<Lineage> lineage,
    metadata::TopicSettings settings) {
  // The checkpoint is only a past high watermark, so clamp it to the log's range. Records lost in
  // an unclean stop must be replicated again.
  const Offset mark = std::clamp(high_watermark, log->start(), log->end());
  auto shell = std::make_shared<PartitionShell>(environment, id, std::move(topic), std::move(log),
                                                mark, lineage, std::move(settings));
  MutexLock lock(shell->mutex_);
  RETURN_IF_ERROR(shell->producers_.rebuild());
  return shell;
}

PartitionShell::PartitionShell(PartitionEnvironment environment, metadata::TopicPartition id,
                               std::string topic, std::unique_ptr<storage::Log> log,
                               Offset high_watermark, std::optional<Lineage> lineage,
                               metadata::TopicSettings settings)
    : context_{environment, id, std::move(topic)},
      replica_(context_, std::move(log), high_watermark, lineage, std::move(settings)),
      flush_(replica_),
      recovery_point_(replica_),
      producers_(replica_),
      appender_(replica_, producers_, flush_, waiters_, traffic_),
      log_start_(replica_, producers_, recovery_point_, waiters_),
      follower_(replica_, producers_, flush_, recovery_point_, log_start_) {}

// ---- Effects ----

void PartitionShell::settle(Outcome& outcome) {
  replica_.begin_epoch(outcome);
  producers_.settle();
  appender_.settle(outcome);
  if (outcome.effects.high_watermark_moved) waiters_.wake_consumers(outcome);
  if (outcome.effects.role_changed) waiters_.wake_all(outcome);
  follower_.settle(outcome);
  log_start_.settle(outcome);
  if (activity_.quiet() && replica_.has_log()) {
    outcome.became_active |= activity_.wake_if_changed(replica_, has_upkeep_work());
  }
}

void PartitionShell::carry_out(Outcome outcome) {
  std::shared_ptr<Partition> self = shared_from_this();
  if (outcome.became_active && context_.environment.active != nullptr) {
    context_.environment.active->add_active(self);
  }
  if (outcome.dirty) context_.environment.flusher.dirty(self);
  for (const Delivery& late : outcome.deliveries) {
    if (late.is_produce) count_failure(late.answer);
  }
  if (!outcome.deliveries.empty()) deliver(std::move(outcome.deliveries));
  for (auto& [loop, task] : outcome.tasks) loop->post(std::move(task));
  for (const std::weak_ptr<Waiter>& waiter : outcome.wake) {
    if (std::shared_ptr<Waiter> alive = waiter.lock()) alive->wake();
  }
  if (outcome.effects.propose.has_value()) {
    context_.environment.proposer.propose(std::move(*outcome.effects.propose));
  }
  if (outcome.news != nullptr) {
    outcome.news->flushed(std::static_pointer_cast<PartitionShell>(self));
  }
  if (outcome.timer_loop != nullptr) set_deadline_timer(*outcome.timer_loop, outcome.timer_at);
  if (outcome.tier_start_due) context_.environment.tier_starts->wanted(context_.id);
  if (!outcome.start_due) return;
  if (context_.environment.log_starts != nullptr) {
    context_.environment.log_starts->wanted(context_.id);
  } else if (const std::optional<Offset> to = start_due()) {
    move_log_start(*to);
  }
}

// ---- Metadata ----

void PartitionShell::update(const metadata::PartitionImage& state, BrokerEpoch own_epoch,
                            const std::map<BrokerId, BrokerEpoch>& epochs) {
  Step step(*this);
  if (!replica_.has_log()) return;
  const bool restarted = restart_at_tier(state, step.outcome);
  if (state.mirror) cut_for_reversal(state, step.outcome);
  const metadata::Tier before = replica_.tier();
  replica_.update(state, own_epoch, epochs, traffic_, step.outcome);
  if (restarted) replica_.core().continues_tier_at(state.tier->end);
  if (replica_.tier() != before) {
    // Consumers may wait for deleted records, and a follower for the producers among them.
    waiters_.wake_consumers(step.outcome);
    step.outcome.follower_news = true;
  }
  // A follower that has left the ISR must send a new request before it may rejoin.
  if (state.in_sync.size() < state.replicas.size()) waiters_.wake_replicas(step.outcome);
  if (planted("partition: truncates to the high watermark") && step.outcome.effects.role_changed &&
      replica_.core().role() == Role::kFollowing) {
    follower_.truncate(replica_.core().high_watermark(), step.outcome).IgnoreError();
  }
  settle(step.outcome);
  end_copy(step.outcome);
}

void PartitionShell::update_settings(const metadata::TopicSettings& settings) {
  Step step(*this);
  if (!replica_.has_log()) return;
  replica_.update_settings(settings, step.outcome);
  settle(step.outcome);
}

void PartitionShell::proposal_answered(const InSyncProposal& proposal,
                                       std::optional<kafka::ErrorCode> error) {
  Step step(*this);
  if (replica_.is_out_of_service()) return;
  replica_.core().answered(proposal, error, replica_.log_view(), replica_.clock().now(),
                           step.outcome.effects);
  settle(step.outcome);
}

// ---- Produce ----

std::optional<ProduceAnswer> PartitionShell::produce(const Buffer& records, int16_t acks,
                                                     Instant deadline, Executor& loop,
                                                     ProduceDone done) {
  WorkAllowance unlimited;
  return produce_within(unlimited, records, nullptr, nullptr, acks, deadline, loop,
                        std::move(done));
}

std::optional<ProduceAnswer> PartitionShell::produce_within(WorkAllowance& allowance,
                                                            const Buffer& records,
                                                            kafka::RecordCheck* check,
                                                            const TransactionGuard* guard,
                                                            int16_t acks, Instant deadline,
                                                            Executor& loop, ProduceDone done) {
  allowance.is_exceeded = false;
  std::optional<ProduceAnswer> answer =
      take(allowance, records, check, guard, acks, deadline, loop, std::move(done));
  if (!allowance.is_exceeded) traffic_.produce_requests.add(1);
  if (answer.has_value()) count_failure(*answer);
  return answer;
}

void PartitionShell::count_failure(const ProduceAnswer& answer) {
  if (answer.error != ErrorCode::kNone) traffic_.failed_produce_requests.add(1);
}

std::optional<ProduceAnswer> PartitionShell::take(WorkAllowance& allowance, const Buffer& records,
                                                  kafka::RecordCheck* check,
                                                  const TransactionGuard* guard, int16_t acks,
                                                  Instant deadline, Executor& loop,
                                                  ProduceDone done) {
  std::shared_ptr<const metadata::TopicSettings> settings;
  {
    // Reject early: validation is expensive.
    MutexLock lock(mutex_);
    if (auto error = appender_.reject_early(records, acks)) return error;
    settings = replica_.share_settings();
  }

  CheckedBatch checked;
  const WallTime now = context_.environment.clock.wall();
  if (auto error = validate_produce(records.view(), *settings, now, checked, &allowance, check)) {
    if (allowance.is_exceeded) return std::nullopt;
    const auto batch = kafka::BatchView::parse(records.view());
    MutexLock lock(mutex_);
    appender_.remember_invalid_batch(
        batch.ok() ? batch->producer_id() : kNoProducerId,
        !batch.ok() || error->error == kafka::ErrorCode::kCorruptMessage);
    return error;
  }

  Step step(*this);
  std::optional<ProduceAnswer> answer =
      appender_.append(checked, guard, acks, deadline, loop, done, step.outcome);
  if (replica_.has_log()) settle(step.outcome);
  return answer;
}

void PartitionShell::was_refused(const Buffer& records, ErrorCode error) {
  traffic_.produce_requests.add(1);
  traffic_.failed_produce_requests.add(1);
  const absl::StatusOr<kafka::BatchView> batch = kafka::BatchView::parse(records.view());
  if (!batch.ok()) return;
  MutexLock lock(mutex_);
  appender_.remember_refused(*batch, error);
}

void PartitionShell::note_refused(const RefusedBatch& batch) {
  MutexLock lock(mutex_);
  appender_.remember_refused(batch);
}

void PartitionShell::set_deadline_timer(Executor& loop, Instant at) {
  std::weak_ptr<Partition> weak = weak_from_this();
  auto arm = [weak, &loop, at] {
    loop.at(at, [weak, &loop, at] {
      if (std::shared_ptr<Partition> alive = weak.lock()) {
        static_cast<PartitionShell&>(*alive).deadline_passed(loop, at);
      }
    });
  };
  if (loop.here()) {
    arm();
  } else {
    loop.post(std::move(arm));
  }
}

void PartitionShell::deadline_passed(Executor& loop, Instant at) {
  Step step(*this);
  appender_.deadline_passed(loop, at, step.outcome);
}

// ---- Reads ----

FetchAnswer PartitionShell::fetch(const FetchArgs& args) {
  const auto read = [&](storage::ColdBytes* cold) { return look_up(args, cold); };
  FetchAnswer answer = args.cold != nullptr ? read(args.cold) : storage::read_around_lock(read);
  if (answer.tier) TieredReads(context_, answer.tier).fetch(args, answer);
  if (!answer.records.empty()) traffic_.bytes_read.add(static_cast<int64_t>(answer.records.size()));
  return answer;
}

void PartitionShell::count_fetch(const FetchAnswer& answer) {
  traffic_.fetch_requests.add(1);
  traffic_.bytes_out.add(static_cast<int64_t>(answer.records.size()));
  if (answer.error != ErrorCode::kNone) traffic_.failed_fetch_requests.add(1);
}

FetchAnswer PartitionShell::look_up(const FetchArgs& args, storage::ColdBytes* cold) {
  Outcome outcome;
  FetchAnswer answer;
  {
    MutexLock lock(mutex_);
    if (!serve_fetch(replica_, producers_, args, cold, answer, outcome)) return answer;
    // A consumer's read changes nothing, unless it finds the log broken.
    if (!args.replica.has_value() && !outcome.effects.role_changed) return answer;
    if (args.replica.has_value()) log_start_.adopt(args.log_start);
    settle(outcome);
  }
  carry_out(std::move(outcome));
  return answer;
}

bool PartitionShell::watch(const FetchArgs& args, const std::weak_ptr<Waiter>& waiter) {
  MutexLock lock(mutex_);
  // A load ends with wake_consumers(), which needs this lock, so none is missed.
  const bool is_local = args.replica.has_value() || args.with_emptied ||
                        replica_.check_epoch(args.leader_epoch) != ErrorCode::kNone;
  const std::optional<TieredReads> tiered = is_local ? std::nullopt : TieredReads::of(replica_);
  if (tiered.has_value() && tiered->holds(args.offset)
          ? tiered->is_ready(args.offset)
          : fetch_is_ready(replica_, producers_, args)) {
    return true;
  }
  waiters_.add(waiter, args.replica.has_value());
  return false;
}

bool PartitionShell::await_acknowledged(Offset end, Instant deadline, Executor& loop,
                                        CommitDone done) {
  Step step(*this);
  return appender_.await_acknowledged(end, deadline, loop, done, step.outcome);
}

ListOffsetsAnswer PartitionShell::list_offsets(const ListOffsetsArgs& args) {
  std::optional<TieredReads> tiered;
  ListOffsetsAnswer answer = storage::read_around_lock([&](storage::ColdBytes* cold) {
    Step step(*this);
    ListOffsetsAnswer local = serve_list_offsets(replica_, producers_, args, cold, step.outcome);
    tiered = TieredReads::of(replica_);
    settle(step.outcome);
    return local;
  });
  if (tiered.has_value() && answer.error == ErrorCode::kNone) tiered->list_offsets(args, answer);
  return answer;
}

EpochEndAnswer PartitionShell::epoch_end(LeaderEpoch asked, LeaderEpoch current) {
  MutexLock lock(mutex_);
  const EpochEndAnswer local = serve_epoch_end(replica_, asked, current);
  if (local.error != ErrorCode::kNone || asked == kNoLeaderEpoch) return local;
  const std::optional<TieredReads> tiered = TieredReads::of(replica_);
  if (!tiered.has_value()) return local;
  if (asked >= replica_.log().first_epoch()) return local;
  return tiered->epoch_end(asked);
}

DurableReportAnswer PartitionShell::report(const ReplicaIdentity& from,
                                           const DurableReport& report) {
  Step step(*this);
  DurableReportAnswer answer;
  if (!serve_report(replica_, from, report, answer, step.outcome)) return answer;
  settle(step.outcome);
  return answer;
}

absl::StatusOr<Buffer> PartitionShell::read_log(Offset from, size_t max_bytes, Offset below) {
  if (const auto tiered = tiered_reads(); tiered.has_value() && tiered->holds(from)) {
    return tiered->read(from, max_bytes, below);
  }
  return storage::read_around_lock([&](storage::ColdBytes* cold) -> absl::StatusOr<Buffer> {
    Step step(*this);
    if (!replica_.has_log()) return absl::NotFoundError("deleted");
    absl::StatusOr<Buffer> got =
        serve_read_log(replica_, from, max_bytes, below, cold, step.outcome);
    settle(step.outcome);
    return got;
  });
}

std::optional<int64_t> PartitionShell::timestamp_near(Offset offset) {
  if (const auto tiered = tiered_reads(); tiered.has_value() && tiered->holds(offset)) {
    return tiered->timestamp_near(offset);
  }
  const absl::StatusOr<Buffer> bytes = read_log(offset, 1, Offset{INT64_MAX});
  if (!bytes.ok()) return std::nullopt;
  const absl::StatusOr<kafka::BatchView> batch = kafka::BatchView::parse(bytes->view());
  if (!batch.ok()) return std::nullopt;
  return batch->first_timestamp();
}

// ---- Following ----

void PartitionShell::set_flush_listener(std::weak_ptr<FollowerListener> news) {
  MutexLock lock(mutex_);
  follower_.set_flush_listener(std::move(news));
}

std::optional<FetchPosition> PartitionShell::fetch_position(BrokerId leader) {
  MutexLock lock(mutex_);
  return follower_.fetch_position(leader);
}

AfterFetch PartitionShell::fetched(BrokerId leader, const FetchPosition& asked,
                                   const FetchedData& data) {
  Step step(*this);
  std::optional<AfterFetch> next = follower_.fetched(leader, asked, data, step.outcome);
  if (!next.has_value()) return AfterFetch::kGoOn;
  settle(step.outcome);
  return *next;
}

std::optional<DurableReport> PartitionShell::report_due(BrokerId leader) {
  MutexLock lock(mutex_);
  return follower_.report_due(leader);
}

void PartitionShell::report_answered(BrokerId leader, const DurableReport& sent,
                                     const DurableReportAnswer& answer) {
  Step step(*this);
  if (!follower_.report_answered(leader, sent, answer, step.outcome)) return;
  settle(step.outcome);
}

// ---- Flushes and checkpoints ----

std::optional<storage::FlushWork> PartitionShell::begin_flush(size_t journal_room) {
  MutexLock lock(mutex_);
  return flush_.begin_flush(journal_room);
}

void PartitionShell::flushed(const storage::FlushTicket& ticket, const absl::Status& status) {
  Step step(*this);
  if (!replica_.has_log()) return;
  flush_.flushed(ticket, status, step.outcome);
  settle(step.outcome);
}

CheckpointView PartitionShell::checkpoint() {
  MutexLock lock(mutex_);
  if (!replica_.has_log()) return {};
  const CheckpointView out = recovery_point_.checkpoint(flush_.restart_pending());
  producers_.at_checkpoint(flush_.appended_bytes());
  // The index only speeds up the next start, and the next checkpoint retries.
  if (!replica_.is_out_of_service()) {
    replica_.log().save_index(context_.environment.rescan_bytes).IgnoreError();
  }
  return out;
}

void PartitionShell::set_recovery_point(Offset recovery_point) {
  MutexLock lock(mutex_);
  recovery_point_.set(recovery_point);
}

// ---- Scrubbing and repair ----

void PartitionShell::with_log(absl::FunctionRef<void(storage::Log&)> use) {
  MutexLock lock(mutex_);
  if (!replica_.is_out_of_service()) use(replica_.log());
}

void PartitionShell::change_log(absl::FunctionRef<absl::Status(storage::Log&)> use) {
  Step step(*this);
  if (replica_.is_out_of_service()) return;
  const absl::Status status = use(replica_.log());
  if (!status.ok()) replica_.log_failed(status, "repairing", step.outcome);
  read_repaired(step.outcome);
  step.outcome.dirty = true;
  settle(step.outcome);
}

uint64_t PartitionShell::restore_derived_files(Offset segment, bool whole_log) {
  Step step(*this);
  if (replica_.is_out_of_service()) return 0;
  absl::StatusOr<uint64_t> restored = producers_.restore_files(segment, whole_log);
  if (!restored.ok()) replica_.read_failed(restored.status(), "checking files", step.outcome);
  step.outcome.dirty = whole_log || restored.value_or(0) > 0;
  settle(step.outcome);
  return restored.value_or(0);
}

// ---- Stop ----

absl::Status PartitionShell::close(absl::FunctionRef<void(const storage::Log&)> closed) {
  Step step(*this);
  if (!replica_.has_log()) return absl::OkStatus();
  if (replica_.is_out_of_service()) return absl::FailedPreconditionError(replica_.core().trouble());
  producers_.before_close();
  absl::Status status = replica_.log().close();
  if (status.ok()) closed(replica_.log());
  replica_.core().fence("closed", step.outcome.effects);
  settle(step.outcome);
  return status;
}

void PartitionShell::abandon() {
  Step step(*this);
  if (!replica_.has_log()) return;
  replica_.core().fence("deleted", step.outcome.effects);
  settle(step.outcome);
  replica_.drop_log();
}

// ---- Views ----

PartitionView PartitionShell::view() const {
  MutexLock lock(mutex_);
  PartitionView out = replica_.view();
  out.traffic = traffic_.view();
  producers_.add_to(out);
  return out;
}

bool PartitionShell::damaged() const {
  MutexLock lock(mutex_);
  return replica_.damaged();
}

absl::Status PartitionShell::disk_failure() const {
  MutexLock lock(mutex_);
  return replica_.disk_failure();
}

metadata::PartitionImage PartitionShell::committed() const {
  MutexLock lock(mutex_);
  return replica_.core().state();
}

BrokerId PartitionShell::leader() const {
  MutexLock lock(mutex_);
  return replica_.core().leader();
}

}  // namespace barnabas::partition
