#include "broker/partition/replica/replica.h"

#include <absl/strings/str_cat.h>

#include <utility>

#include "common/probe.h"
#include "storage/disk/error_policy.h"

namespace barnabas::partition {

using kafka::ErrorCode;

std::ostream& operator<<(std::ostream& out, const PartitionContext& context) {
  return out << context.topic << "-" << context.id.index;
}

Replica::Replica(const PartitionContext& context, std::unique_ptr<storage::Log> log,
                 Offset high_watermark, std::optional<Lineage> lineage,
                 metadata::TopicSettings settings)
    : context_(context),
      log_(std::move(log)),
      core_(environment().self, context.id, high_watermark, lineage,
            {environment().replica_lag_max, environment().flush_lag_max}),
      settings_(std::make_shared<const metadata::TopicSettings>(std::move(settings))) {
  Effects none;
  core_.set_min_in_sync(settings_->min_in_sync_replicas, log_view(), clock().now(), none);
  set_log_options();
}

WallTime Replica::expiry_time() const {
  INJECTED_BUG("partition: expires by an unchecked clock", return clock().wall());
  return clock().expiry_time().value_or(kBeforeAnyExpiry);
}

Offset Replica::log_start() const {
  if (remote_ == nullptr) return log_->local_start();
  // A log that was trimmed before it got a remote log may start after that one's end. A follower
  // cannot tell that from a commit that it has not seen yet. If the remote log has records, the gap
  // is a fault and no trim: the metadata may be older than the store (S63).
  const RemoteRange remote = remote_->range();
  const bool was_trimmed =
      core_.leading() && remote.start == remote.end && remote.end < log_->local_start();
  return was_trimmed ? log_->local_start() : remote.start;
}

Offset Replica::committed_end() const {
  const Offset committed = std::min(core_.high_watermark(), log_->end());
  return core_.durable() ? std::min(committed, log_->durable_end()) : committed;
}

std::vector<storage::DeletedFile> Replica::take_deleted() {
  absl::StatusOr<std::vector<storage::DeletedFile>> taken = log_->take_deleted(1, clock().now());
  if (!taken.ok()) return {};
  return *std::move(taken);
}

// ---- Steps ----

void Replica::update(const metadata::PartitionImage& state, BrokerEpoch own_epoch,
                     const std::map<BrokerId, BrokerEpoch>& epochs, Traffic& traffic,
                     Outcome& outcome) {
  const size_t in_sync = core_.in_sync_count();
  const bool was_leading = core_.leading();
  const bool was_durable = core_.durable();
  core_.commit(state, own_epoch, epochs, log_view(), clock().now(), outcome.effects);
  write_policy_ = metadata::write_policy(core_.state(), *settings_);
  // In `replicated` mode the follower sent no durable reports, so one is due now.
  if (!was_durable && core_.durable() && core_.role() == Role::kFollowing) {
    outcome.follower_news = true;
  }
  if (was_leading && core_.leading()) {
    if (core_.in_sync_count() < in_sync) traffic.in_sync_shrinks.add(1);
    if (core_.in_sync_count() > in_sync) traffic.in_sync_expands.add(1);
  }
}

void Replica::update_settings(const metadata::TopicSettings& settings, Outcome& outcome) {
  if (settings != *settings_) {
    settings_ = std::make_shared<const metadata::TopicSettings>(settings);
    ++settings_version_;
    write_policy_ = metadata::write_policy(core_.state(), settings);
  }
  set_log_options();
  if (!settings.compacted) log_->compaction().suspend();
  core_.set_min_in_sync(settings.min_in_sync_replicas, log_view(), clock().now(), outcome.effects);
}

void Replica::set_log_options() {
  storage::LogOptions options = context_.environment.log_options;
  options.segment_bytes = settings_->segment_bytes;
  // Only closed segments are compacted.
  options.segment_age = std::chrono::milliseconds(
      settings_->compacted ? std::min(settings_->segment_ms, settings_->max_compaction_lag_ms)
                           : settings_->segment_ms);
  options.segment_jitter = std::chrono::milliseconds(settings_->segment_jitter_ms);
  // A sum of times must not overflow.
  constexpr int64_t kLongestDelayMs = int64_t{365} * 24 * 3600 * 1000;
  options.delete_delay =
      std::chrono::milliseconds(std::min(settings_->file_delete_delay_ms, kLongestDelayMs));
  options.index_interval_bytes = settings_->index_interval_bytes;
  log_->set_options(options);
}

std::vector<storage::DeletedFile> Replica::tick(Instant now, Outcome& outcome) {
  core_.tick(log_view(), now, outcome.effects);
  if (absl::Status status = log_->roll_if_old(clock().wall()); !status.ok()) {
    log_failed(status, "starting a new segment", outcome);
  }
  if (absl::Status status = log_->compaction().tick(); !status.ok()) {
    log_failed(status, "removing compaction's progress", outcome);
  }
  absl::StatusOr<std::vector<storage::DeletedFile>> taken = log_->take_deleted(1, now);
  if (taken.ok()) return *std::move(taken);
  log_failed(taken.status(), "dropping old segments", outcome);
  return {};
}

void Replica::begin_epoch(Outcome& outcome) {
  const std::optional<LeaderEpoch> epoch = std::exchange(outcome.effects.begin_epoch, std::nullopt);
  if (!epoch.has_value()) return;
  const absl::Status status = log_->begin_epoch(*epoch);
  if (status.ok()) return;
  if (storage::action_of(status) == storage::DiskAction::kGiveUp) disk_failure_ = status;
  fence_for_error(absl::StrCat("beginning an epoch: ", status.message()), outcome);
}

// ---- Role ----

ErrorCode Replica::check_epoch(LeaderEpoch epoch, bool any_replica) const {
  if (is_out_of_service()) return out_of_service_error();
  // A follower's high watermark counts once its log is known to equal the leader's (KIP-392).
  const bool may_serve = any_replica && core_.role() == Role::kFollowing && core_.has_agreed();
  if (!core_.leading() && !may_serve) return ErrorCode::kNotLeaderOrFollower;
  if (epoch == kNoLeaderEpoch) return ErrorCode::kNone;
  if (epoch < core_.leader_epoch()) return ErrorCode::kFencedLeaderEpoch;
  if (epoch > core_.leader_epoch()) return ErrorCode::kUnknownLeaderEpoch;
  return ErrorCode::kNone;
}

PartitionView Replica::view() const {
  PartitionView out;
  out.leading = core_.leading();
  out.leader_epoch = core_.leader_epoch();
  out.high_watermark = core_.high_watermark();
  out.trouble = core_.trouble();
  if (log_ == nullptr) return out;
  out.log_start = log_start();
  out.local_start = log_->local_start();
  out.tier = core_.state().tier;
  out.durable_end = log_->durable_end();
  out.log_end = log_->end();
  out.last_epoch = log_->epoch_before(log_->end());
  const std::optional<storage::Gap> gap = log_->next_gap(out.local_start);
  out.intact_end = gap.has_value() ? std::max(gap->begin.offset, out.local_start) : out.log_end;
  out.intact_epoch = log_->epoch_before(out.intact_end);
  out.lineage = core_.lineage().value_or(Lineage{0});
  out.size_bytes = log_->size_bytes();
  return out;
}

// ---- Failures ----

// Some clients, such as kafka-go, pass KAFKA_STORAGE_ERROR on to the application.
ErrorCode Replica::out_of_service_error() const {
  if (closed_cleanly_) return ErrorCode::kNotLeaderOrFollower;
  return log_ == nullptr ? ErrorCode::kUnknownTopicOrPartition : ErrorCode::kKafkaStorageError;
}

absl::Status Replica::close(Outcome& outcome) {
  absl::Status status = log_->close();
  closed_cleanly_ = status.ok();
  core_.fence("closed", outcome.effects);
  return status;
}

const char* Replica::check_invariants() {
  if (log_->broken_invariant() != nullptr) return log_->broken_invariant();
  return invariants_.broken() != nullptr ? invariants_.broken()
                                         : core_.check_invariants(log_view());
}

void Replica::fence(const std::string& trouble, Outcome& outcome) {
  LOG(ERROR)
      << context_ << " is taken out of service on this broker: " << trouble
      << ". Its other replicas are not affected; see the lines above for the cause. barnabas "
         "status shows whether it is tried again, or needs a restart of the broker";
  core_.fence(trouble, outcome.effects);
  // A disk failure ends the whole directory but does not affect data that was already synced, so
  // the next incarnation is trusted as after any crash.
  if (disk_failure_.ok()) context_.environment.proposer.out_of_service(context_.id, trouble);
}

void Replica::fence_for_error(const std::string& trouble, Outcome& outcome) {
  if (core_.role() != Role::kFenced) fenced_for_error_ = true;
  fence(trouble, outcome);
}

void Replica::log_failed(const absl::Status& status, const char* doing, Outcome& outcome) {
  if (storage::action_of(status) == storage::DiskAction::kWaitForSpace) {
    if (!full_disk_logged_) {
      LOG(WARNING) << context_ << ": " << doing << ": " << status.message()
                   << (storage::lacks_room(status)
                           ? "; it resumes automatically once there is space"
                           : "; it is retried automatically");
    }
    full_disk_logged_ = true;
    return;
  }
  if (storage::action_of(status) == storage::DiskAction::kGiveUp) disk_failure_ = status;
  if (storage::action_of(status) == storage::DiskAction::kRefuse) {
    reached("partition: a read found damage");
    damaged_ = true;
  }
  fence_for_error(absl::StrCat(doing, ": ", status.message()), outcome);
}

ErrorCode Replica::read_failed(const absl::Status& status, const char* doing, Outcome& outcome) {
  if (!absl::IsDataLoss(status) || environment().damage == nullptr) {
    log_failed(status, doing, outcome);
    return ErrorCode::kKafkaStorageError;
  }
  reached("partition: a read found damage");
  // Clients retry KAFKA_STORAGE_ERROR silently, and report CORRUPT_MESSAGE.
  if (storage::is_lost(status)) return ErrorCode::kCorruptMessage;
  environment().damage->read_failed(context_.id);
  return ErrorCode::kKafkaStorageError;
}

void Replica::flush_failed(const absl::Status& status, Outcome& outcome) {
  if (core_.role() == Role::kFenced) return;
  disk_failure_ = status;
  fence(absl::StrCat("making records durable: ", status.message()), outcome);
}

}  // namespace barnabas::partition
