#include "broker/partition/replica/producer_tracker.h"

#include <glog/logging.h>

#include <chrono>
#include <utility>

#include "common/probe.h"
#include "common/status.h"
#include "storage/log/segment/file_names.h"

namespace barnabas::partition {

ProducerTracker::ProducerTracker(const Replica& replica)
    : replica_(replica),
      derived_(static_cast<size_t>(replica.environment().producers_max)),
      snapshot_base_(log().active_segment_base()),
      snapshot_at_(log().end()) {}

bool ProducerTracker::has_room_for(const kafka::BatchView& batch) {
  constexpr Duration kSearchEvery = std::chrono::seconds(1);
  if (!state().evicts(batch)) return true;
  const Instant now = replica_.clock().now();
  if (now < full_until_) return false;
  if (state().evicts_only_idle(replica_.expiry_time() - kRetryWindow, rebuilt_at_)) return true;
  full_until_ = now + kSearchEvery;
  return false;
}

// A partition with few producers counts nothing, so that it needs no memory for that.
bool ProducerTracker::takes_share(const kafka::BatchView& batch, std::string_view user) const {
  constexpr size_t kUncountedFraction = 20;
  const auto most = static_cast<size_t>(replica_.environment().producers_max);
  return state().size() >= most / kUncountedFraction && !user.empty() && batch.has_producer() &&
         !state().contains(batch.producer_id());
}

bool ProducerTracker::has_share(std::string_view user) const {
  const auto most = static_cast<size_t>(replica_.environment().producers_max);
  return new_producers_.count(user, replica_.clock().now()) < most * kUserSharePercent / 100;
}

absl::Status ProducerTracker::rebuild() {
  snapshot_base_ = log().active_segment_base();
  const auto recover = [this] {
    rebuilt_at_ = replica_.clock().wall();
    return derived_.recover(log(), rebuilt_at_);
  };
  absl::Status rebuilt = recover();
  // The log's own recovery reads only its end. Once damage is a gap, the replay goes around it.
  // A snapshot may name such damage too, and then nothing else starts its repair.
  while (absl::IsDataLoss(rebuilt) || (rebuilt.ok() && has_skipped_damage())) {
    INJECTED_BUG("partition: unknown damage stops the replay", break);
    if (!log().damage().locate().value_or(false)) break;
    if (DamageListener* listener = replica_.environment().damage) {
      listener->read_failed(replica_.context().id);
    }
    rebuilt = recover();
  }
  rebuild_pending_ = !rebuilt.ok();
  return rebuilt;
}

absl::StatusOr<bool> ProducerTracker::read_repaired() {
  if (!rebuild_pending_ && !derived_.has_skipped_damage()) return false;
  if (rebuild_pending_) {
    RETURN_IF_ERROR(rebuild());
    return true;
  }
  const absl::Status read = derived_.read_repaired(log(), replica_.clock().wall());
  rebuild_pending_ = !read.ok();
  RETURN_IF_ERROR(read);
  return true;
}

bool ProducerTracker::is_affected_by_patch(bool transactional) const {
  if (!replica_.settings().compacted) return false;
  INJECTED_BUG("transactions: a repair keeps the old state", return false);
  return transactional || state().has_transactional_producer();
}

absl::Status ProducerTracker::reread_transactions() {
  log_truncated();
  const ProducerState before = state();
  const bool complete = !rebuild_pending_ && !derived_.has_skipped_damage();
  RETURN_IF_ERROR(rebuild());
  derived_.producers().keep_from(before, /*open_transactions=*/complete);
  snapshot(log().end());
  return absl::OkStatus();
}

absl::StatusOr<uint64_t> ProducerTracker::restore_files(Offset segment, bool whole_log) {
  if (rebuild_pending_) return 0;
  std::vector<std::string> damaged;
  if (whole_log) {
    ASSIGN_OR_RETURN(damaged, log().damage().restore_side_files());
  }
  const AbortedIndex::FileState index = derived_.aborted().check_file(log(), segment);
  if (index != AbortedIndex::FileState::kSound) {
    damaged.push_back(storage::offset_path(log().directory(), segment, storage::kTxnIndexSuffix));
  }
  for (const std::string& path : damaged) LOG(WARNING) << path << " is damaged: it is replaced";
  if (index == AbortedIndex::FileState::kLost) RETURN_IF_ERROR(rebuild());
  if (!damaged.empty()) snapshot(log().end());
  return damaged.size();
}

absl::Status ProducerTracker::tick() {
  derived_.producers().expire(replica_.expiry_time(),
                              std::chrono::duration_cast<std::chrono::milliseconds>(
                                  replica_.environment().upkeep->producer_expiry.load()));
  new_producers_.expire(replica_.clock().now());
  derived_.aborted().drop_below(log().local_start());
  // The newest part of the index stays in memory, and is written whole.
  const bool large =
      derived_.aborted().newest_count(log().active_segment_base()) >= AbortedIndex::kMaxCached;
  return large ? log().roll_now() : absl::OkStatus();
}

// ---- With a remote log ----

Offset ProducerTracker::lacks_batches_below() const {
  const Offset known_from = derived_.known_from();
  if (known_from <= Offset{0} || replica_.remote() == nullptr) return kNoOffset;
  INJECTED_BUG("tier: a new replica forgets the tiered producers", return kNoOffset);
  return replica_.log_start() < known_from ? known_from : kNoOffset;
}

absl::Status ProducerTracker::inherit(std::string_view snapshot) {
  RETURN_IF_ERROR(ensure_rebuilt());
  if (!snapshot.empty()) {
    ProducerState whole(SIZE_MAX);
    RETURN_IF_ERROR(whole.restore(snapshot, replica_.clock().wall()));
    derived_.producers().inherit(whole, derived_.known_from());
    reached("tier: a replica inherited producers");
  }
  derived_.set_known_from(Offset{0});
  this->snapshot(log().end());
  return absl::OkStatus();
}

// ---- Transactions ----

Offset ProducerTracker::last_stable(Offset committed) const {
  if (rebuild_pending_) return std::min(committed, log().local_start());
  return derived_.last_stable(log(), committed);
}

absl::StatusOr<storage::AbortedLookup> ProducerTracker::aborted(Offset from, Offset to,
                                                                storage::ColdBytes* cold) {
  auto found = derived_.aborted().overlapping(log(), from, to, cold);
  if (absl::IsDataLoss(found.status())) {
    LOG(WARNING) << replica_.context() << ": " << found.status().message()
                 << "; rebuilding it from the log";
    RETURN_IF_ERROR(rebuild());
    snapshot(log().end());
    found = derived_.aborted().overlapping(log(), from, to);
  }
  RETURN_IF_ERROR(found.status());
  // The index may lack a transaction, whose records a consumer would take for committed.
  if (const char* const broken = broken_invariant()) return absl::FailedPreconditionError(broken);
  return storage::AbortedLookup(*std::move(found));
}

void ProducerTracker::after_step() {
  // Records that are deleted in both logs need not be known, as in any other log.
  if (derived_.known_from() > Offset{0} && replica_.has_log() &&
      replica_.core().leader_epoch() != kNoLeaderEpoch && lacks_batches_below() == kNoOffset) {
    derived_.set_known_from(Offset{0});
  }
  OpenTransactions& transactions = derived_.producers().transactions();
  if (transactions.ended().empty() || !replica_.has_log()) return;
  transactions.forget_committed(replica_.committed_end());
}

void ProducerTracker::aborts_compacted(const std::vector<Offset>& segments) {
  bool dropped = false;
  for (const Offset base : segments) dropped |= derived_.aborted().drop_segment(base);
  if (dropped) snapshot(log().end());
}

void ProducerTracker::add_to(PartitionView& view) const {
  view.last_stable_offset = replica_.has_log() ? last_stable() : view.high_watermark;
  const OpenTransactions& transactions = state().transactions();
  view.open_transactions = transactions.open_count();
  if (const std::optional<Offset> first = transactions.first_open()) {
    const auto age = replica_.clock().wall() - transactions.at(*first).since;
    view.oldest_transaction_age = std::max(age, std::chrono::milliseconds(0));
  }
}

// ---- Snapshots ----

uint64_t ProducerTracker::appended(std::string_view batches, Offset first, bool copied) {
  replica_.require(!rebuild_pending_, "a batch is appended without the producer state");
  uint64_t bytes = 0;
  const Offset active = log().active_segment_base();
  kafka::BatchStream stream(batches);
  Offset at = first;
  while (std::optional<kafka::BatchView> batch = stream.next()) {
    if (at >= log().end()) break;  // left for the next fetch
    // A snapshot belongs to the beginning of a segment: the state before its first batch.
    if (active != snapshot_base_ && at >= active) snapshot(at);
    derived_.apply(log(), *batch, at, replica_.clock().wall(),
                   copied ? batch->leader_epoch() : log().last_epoch());
    // The first batch from the leader may begin before this log's previous end.
    at = copied ? batch->next_offset() : advance(at, int64_t{batch->last_offset_delta()} + 1);
    bytes += batch->size();
  }
  snapshot_base_ = active;
  return bytes;
}

void ProducerTracker::log_restarted() {
  derived_.clear();
  derived_.set_known_from(log().local_start());
  rebuild_pending_ = false;
  newest_snapshot_ = Offset{0};
  snapshot_base_ = log().active_segment_base();
}

void ProducerTracker::before_log_start_moves(Offset to) {
  // Otherwise a restart would lose the producers whose records are all deleted.
  // Without a snapshot, a replica would need its remote log for its next start.
  if ((state().size() > 0 || replica_.remote() != nullptr) && to > newest_snapshot_)
    snapshot(log().end());
}

void ProducerTracker::before_close() {
  if (log().end() != snapshot_at_ || state().size() > 0) snapshot(log().end());
}

void ProducerTracker::at_checkpoint(uint64_t appended_bytes) {
  replica_.require(appended_bytes >= snapshot_bytes_, "a snapshot covers more than was appended");
  if (replica_.is_out_of_service()) return;
  if (appended_bytes - snapshot_bytes_ < replica_.environment().rescan_bytes) return;
  snapshot_bytes_ = appended_bytes;
  snapshot(log().end());
}

void ProducerTracker::snapshot(Offset at) {
  // Before its first metadata, a replica does not know whether it has a remote log.
  const bool may_lack = replica_.core().leader_epoch() == kNoLeaderEpoch
                            ? derived_.known_from() > Offset{0}
                            : lacks_batches_below() != kNoOffset;
  if (rebuild_pending_ || may_lack || broken_invariant() != nullptr) return;
  snapshot_base_ = log().active_segment_base();
  snapshot_at_ = newest_snapshot_ = at;
  // A snapshot only speeds up the next start, so a failure is only logged.
  if (absl::Status status = derived_.write_snapshot(log(), at, replica_.core().high_watermark());
      !status.ok()) {
    LOG(WARNING) << replica_.context() << ": writing a producer snapshot: " << status.message();
  }
}

}  // namespace barnabas::partition
