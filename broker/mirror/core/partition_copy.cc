#include "broker/mirror/core/partition_copy.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "common/probe.h"
#include "kafka/records/batch.h"

namespace barnabas::mirror {
namespace {

using kafka::ErrorCode;
using metadata::MirrorState;
using std::chrono::milliseconds;

constexpr Duration kSettingsStayFresh = std::chrono::seconds(5);
constexpr milliseconds kLeastBetweenSyncCommits{10'000};

// S54: the epoch that the source must still have, with at least this log's records.
LeaderEpoch source_epoch_of(const CopyPosition& local) {
  const std::vector<MirrorState::Epoch>& epochs = local.mirror->epochs;
  LeaderEpoch source =
      epochs.size() == MirrorState::kMaxEpochs ? epochs.front().source : kNoLeaderEpoch;
  for (const MirrorState::Epoch& pair : epochs) {
    // A replica that has not followed the later leaders may hold records that their source lacks.
    if (local.last_epoch != kNoLeaderEpoch && pair.local > local.last_epoch) break;
    if (pair.source != kNoLeaderEpoch) source = pair.source;
  }
  return source;
}

// A recovery of the quorum adds a pair without a source epoch. The leader's next pair ends that.
bool may_lack_epochs(const MirrorState& state) {
  return !state.epochs.empty() && state.epochs.back().source == kNoLeaderEpoch;
}

int64_t milliseconds_of(WallTime time) { return time.time_since_epoch().count(); }

bool skips_compacted_records(const CopyPosition& local, const Continuation& next) {
  INJECTED_BUG("mirror: ignores compaction lag", return false);
  return next.lacks_records && local.end > local.mirror->origin;
}

bool may_begin_at_source_start(const CopyPosition& local) {
  INJECTED_BUG("mirror: skips what the source has deleted", return true);
  return local.mirror->origin == kNoOffset;
}

}  // namespace

// ---- Proposals ----

const MirrorState* PartitionCopy::proposal(const CopyPosition& local) {
  if (proposal_.has_value() && proposal_->version != local.mirror->version) {
    proposal_.reset();
    waits_for_commit_ = false;
  }
  return proposal_.has_value() ? &*proposal_ : nullptr;
}

MirrorState& PartitionCopy::propose(const CopyPosition& local) {
  MirrorState& next = propose_aside(local);
  waits_for_commit_ = true;
  return next;
}

MirrorState& PartitionCopy::propose_aside(const CopyPosition& local) {
  if (proposal(local) == nullptr) proposal_ = *local.mirror;
  return *proposal_;
}

void PartitionCopy::note_caught_up(const CopyPosition& local) {
  INJECTED_BUG("mirror: the first copy never ends", return);
  has_caught_up_ = true;
  if (local.mirror->is_first_copy) propose_aside(local).is_first_copy = false;
}

// S111. The source may not know the epochs of the records that it has deleted.
void PartitionCopy::skip_to(const CopyPosition& local, Offset start) {
  const int64_t skipped = distance(position(local).offset, start);
  MirrorState& next = propose(local);
  next.skipped = local.mirror->skipped + skipped;
  next.origin = start;
  next.epochs.clear();
  trouble_.clear();
}

void PartitionCopy::stop(const CopyPosition& local, const char* cause, std::string detail) {
  if (local.mirror->is_stopped()) return;
  MirrorState& next = propose(local);
  next.stop_cause = cause;
  next.stop_detail = std::move(detail);
  is_verified_ = false;
  refused_ = kNoOffset;
  comparison_.reset();
  trouble_.clear();
}

// S54: the source's epoch is committed before its first batch is appended.
bool PartitionCopy::has_epoch(const CopyPosition& local, LeaderEpoch source) {
  const LeaderEpoch needed = std::max(source, source_epoch_of(local));
  const std::vector<MirrorState::Epoch>& known = local.mirror->epochs;
  if (needed == kNoLeaderEpoch) return true;
  if (!known.empty() &&
      (known.back().local == local.leader_epoch ? known.back().source >= needed
                                                : known.back().source == needed)) {
    return true;
  }
  std::vector<MirrorState::Epoch>& next = propose(local).epochs;
  if (!next.empty() && next.back().local == local.leader_epoch) next.pop_back();
  if (next.size() == MirrorState::kMaxEpochs) next.erase(next.begin());
  next.push_back({local.leader_epoch, needed});
  return false;
}

// ---- Fetching ----

Ask PartitionCopy::position(const CopyPosition& local) const {
  if (comparison_.has_value()) return {advance(local.end, int64_t{-1}), kNoLeaderEpoch};
  const Offset from = std::max({local.end, local.mirror->origin, source_start_});
  INJECTED_BUG("mirror: sends no source epoch", return {from, kNoLeaderEpoch});
  return {from, source_epoch_of(local)};
}

std::optional<Ask> PartitionCopy::ask(const CopyPosition& local, Instant now) {
  const auto open =
      std::ranges::upper_bound(uncommitted_, local.high_watermark, {}, &Uncommitted::end);
  for (auto done = uncommitted_.begin(); done != open; ++done) uncommitted_bytes_ -= done->bytes;
  uncommitted_.erase(uncommitted_.begin(), open);
  if (local.mirror->is_promoted() || local.mirror->is_stopped()) return std::nullopt;
  if (!local.conflict.empty()) stop(local, metadata::kReverseConflict, local.conflict);
  if ((proposal(local) != nullptr && waits_for_commit_) || !local.obstacle.empty() ||
      now < not_before_ || uncommitted_bytes_ > kMaxUncommittedBytes) {
    return std::nullopt;
  }
  return position(local);
}

void PartitionCopy::back_off(Instant now) { not_before_ = now + backoff_.next(); }

void PartitionCopy::append_failed(std::string why, Instant now) {
  if (!uncommitted_.empty()) {
    uncommitted_bytes_ -= uncommitted_.back().bytes;
    uncommitted_.pop_back();
  }
  is_verified_ = false;
  trouble_ = std::move(why);
  not_before_ = now + backoff_.max();
}

PartitionCopy::Step PartitionCopy::fetched(const CopyPosition& local, const Ask& asked,
                                           const Fetched& data, Now now) {
  is_verified_ = false;
  if (ask(local, now.time) != asked) return {};
  if (data.error != ErrorCode::kNone) return failed(local, data.error, now.time);
  if (comparison_.has_value()) {
    compare(local, data);
    return {};
  }
  if (data.diverges_at != kNoOffset) return diverged(local, data.diverges_at);
  refused_ = kNoOffset;
  if (data.log_start <= asked.offset) source_start_ = std::max(source_start_, data.log_start);
  progress_.saw(data.high_watermark, data.asked_at, copied(local));
  const bool begins = local.mirror->origin == kNoOffset;
  const Offset origin = begins ? asked.offset : local.mirror->origin;
  // A response may be empty because it is full, or because the source reads from its own tier.
  const Offset fill_to = data.high_watermark <= asked.offset ? asked.offset : local.end;
  const Continuation next = continue_log(data.records, local.end, origin, fill_to);
  if (local.end <= origin) began_ = data.asked_at;
  if (begins) {
    MirrorState& first = propose(local);
    first.origin = origin;
    first.is_first_copy = data.high_watermark > origin;
    has_caught_up_ = false;
    first.synced_ms = milliseconds_of(data.asked_at);
    has_epoch(local, next.source_epoch);
    return {};
  }
  Step step = accept_batches(local, next, now);
  if (is_verified_ && next.end >= data.high_watermark) note_caught_up(local);
  return step;
}

PartitionCopy::Step PartitionCopy::diverged(const CopyPosition& local, Offset at) {
  if (may_lack_epochs(*local.mirror)) {
    comparison_ = {at};
    return {.needs_last_batch = true};
  }
  stop_as_diverged(local, at);
  return {};
}

void PartitionCopy::stop_as_diverged(const CopyPosition& local, Offset at) {
  stop(local, metadata::kSourceTruncated,
       absl::StrCat("the source has dropped records that were copied here: its log differs from "
                    "offset ",
                    at.value(), " on, and the copy ends at ", local.end.value()));
}

void PartitionCopy::last_batch_is(const CopyPosition& local, std::string_view bytes) {
  CHECK(comparison_.has_value());
  const std::optional<kafka::BatchView> batch = kafka::BatchStream(bytes).next();
  // Two empty batches are equal whatever they have replaced.
  if (!batch.has_value() || batch->record_count() == 0)
    return stop_as_diverged(local, comparison_->diverges_at);
  comparison_->crc = batch->stored_crc();
}

void PartitionCopy::last_batch_is_unavailable(Instant now) {
  comparison_.reset();
  trouble_ = "the last copied batch is not loaded from the object store yet";
  back_off(now);
}

// S54: if the source has the copy's last batch, that batch has the epoch which the metadata lost.
void PartitionCopy::compare(const CopyPosition& local, const Fetched& data) {
  const std::optional<kafka::BatchView> batch = kafka::BatchStream(data.records).next();
  if (!batch.has_value() && data.high_watermark >= local.end) return;  // a later response has it
  if (!batch.has_value() || batch->next_offset() != local.end ||
      batch->stored_crc() != comparison_->crc) {
    return stop_as_diverged(local, comparison_->diverges_at);
  }
  comparison_.reset();
  std::vector<MirrorState::Epoch>& epochs = propose(local).epochs;
  std::erase_if(epochs,
                [&](const MirrorState::Epoch& one) { return one.local >= local.last_epoch; });
  epochs.push_back({local.last_epoch, batch->leader_epoch()});
}

PartitionCopy::Step PartitionCopy::failed(const CopyPosition& local, ErrorCode error, Instant now) {
  back_off(now);
  trouble_ = absl::StrCat("the source responds ", std::string(kafka::error_name(error)));
  if (error != ErrorCode::kOffsetOutOfRange) return {.needs_leader = true};
  refused_again_ = refused_ == position(local).offset;
  return {.needs_start = true};
}

PartitionCopy::Step PartitionCopy::accept_batches(const CopyPosition& local,
                                                  const Continuation& next, Now now) {
  if (next.batches.empty() && next.flaw != Continuation::Flaw::kNone) {
    refuse(local, next.flaw, now.time);
    return {};
  }
  trouble_.clear();
  backoff_.reset();
  is_verified_ = next.batches.empty();
  if (next.batches.empty()) return {};
  if (skips_compacted_records(local, next)) {
    if (std::optional<Step> instead = check_gap(local, now)) return *std::move(instead);
  }
  if (!has_epoch(local, next.source_epoch)) return {};
  CHECK_GT(next.end, local.end);
  is_verified_ = true;
  progress_.appended(next.newest_ms);
  quiet_.reset();
  uncommitted_.push_back({next.end, next.batches.size()});
  uncommitted_bytes_ += next.batches.size();
  return {.append = next.batches};
}

// S57: the missing records may be tombstones or markers for records that the copy holds.
std::optional<PartitionCopy::Step> PartitionCopy::check_gap(const CopyPosition& local, Now now) {
  const milliseconds behind = now.wall - synced(local);
  int64_t kept_ms = local.compacted ? local.delete_retention_ms : INT64_MAX;
  // The local settings are as far behind as the records.
  if (behind > kSettingsStayFresh && behind.count() <= kept_ms) {
    if (!tombstones_.has_value() ||
        (now.time - tombstones_->read_at > kSettingsStayFresh && tombstones_->end != local.end)) {
      trouble_ = tombstones_asked_ ? "the source does not describe the topic's settings" : "";
      tombstones_asked_ = true;
      not_before_ = now.time + backoff_.max();
      return Step{.needs_settings = true};
    }
    kept_ms = std::min(kept_ms, tombstones_->kept_ms);
  }
  if (behind.count() <= kept_ms) return std::nullopt;
  stop(local, metadata::kCompactionLag,
       absl::StrCat("the source has compacted records after offset ", local.end.value(),
                    " while the copy was ", behind.count(), " ms behind. delete.retention.ms is ",
                    kept_ms, ", so tombstones may be gone"));
  return Step{};
}

void PartitionCopy::source_keeps_tombstones(const CopyPosition& local, int64_t ms, Instant now) {
  tombstones_ = {ms, now, local.end};
  tombstones_asked_ = false;
  not_before_ = now;
}

void PartitionCopy::refuse(const CopyPosition& local, Continuation::Flaw flaw, Instant now) {
  const std::string batch = absl::StrCat("the source's batch at offset ", local.end.value());
  switch (flaw) {
    case Continuation::Flaw::kOldFormat:
      return stop(local, metadata::kUnsupportedFormat,
                  batch + " has a message format from before Kafka 0.11");
    case Continuation::Flaw::kTooFar:
      return stop(local, metadata::kUnsupportedFormat,
                  absl::StrCat("the source skips over ", kMaxGapOffsets, " offsets after ",
                               local.end.value()));
    case Continuation::Flaw::kOverlaps:
      return stop(local, metadata::kSourceTruncated,
                  batch + " begins before it, so the source has rewritten copied records");
    default:
      trouble_ = batch + " is damaged";
      back_off(now);
  }
}

WallTime PartitionCopy::synced(const CopyPosition& local) const {
  return std::max({WallTime(milliseconds(local.mirror->synced_ms)), began_,
                   progress_.synced().value_or(WallTime())});
}

void PartitionCopy::source_starts_at(const CopyPosition& local, Offset start) {
  const Offset wanted = position(local).offset;
  const bool has_nothing = local.mirror->origin == kNoOffset && local.end == Offset{0};
  if (start <= wanted && !has_nothing) {
    // It takes two rounds: a new leader's log may start lower than the one that refused, and its
    // start may have passed the offset by the second refusal.
    const bool again = std::exchange(refused_again_, false);
    if (std::exchange(refused_, wanted) != wanted || !again) return;
    stop(local, metadata::kSourceTruncated,
         absl::StrCat(
             "the source has dropped records that were copied here: it does not know offset ",
             wanted.value(), " or its leader epoch"));
  } else if (comparison_.has_value()) {
    stop(local, metadata::kSourceOvertook,
         absl::StrCat("the source's log starts at offset ", start.value(),
                      ", so the copy, which ends at ", local.end.value(),
                      ", cannot be compared with it after the recovery"));
  } else if (may_begin_at_source_start(local)) {
    source_start_ = start;
    trouble_.clear();
  } else if (is_first_copy(local)) {
    skip_to(local, start);
  } else {
    stop(local, metadata::kSourceOvertook,
         absl::StrCat("the source deleted the offsets ", wanted.value(), " to ", start.value() - 1,
                      " before they were copied"));
  }
}

void PartitionCopy::source_is_gone(const CopyPosition& local, std::string detail) {
  stop(local, metadata::kSourceRecreated, std::move(detail));
}

// ---- Time ----

void PartitionCopy::tick(const CopyPosition& local, std::optional<WallTime> unchanged_at, Now now) {
  const MirrorState& state = *local.mirror;
  if (state.is_promoted()) {
    // An unclean election can move the end. A trim hides it.
    const bool differs = state.copied_end == kNoOffset || local.end < state.copied_end ||
                         (local.end > state.copied_end && local.end > local.log_start);
    if (!differs || local.high_watermark < local.end) return;
    const LeaderEpoch source = source_epoch_of(local);
    MirrorState& next = propose(local);
    next.copied_end = local.end;
    next.copied_start = local.log_start;
    next.promoted_ms = milliseconds_of(now.wall);
    next.epochs = {{LeaderEpoch{0}, source}};
    return;
  }
  if (!local.conflict.empty()) stop(local, metadata::kReverseConflict, local.conflict);
  if (is_verified_ && unchanged_at.has_value()) {
    progress_.saw(progress_.source_end(), *unchanged_at, copied(local));
  }
  if (has_caught_up_) note_caught_up(local);  // another commit may have replaced the proposal
  progress_.committed(copied(local));
  progress_.measure_gain(copied(local), now.time);
  // The next leader needs to know how far behind it starts.
  const int64_t synced_ms = milliseconds_of(synced(local));
  if (local.compacted && state.origin != kNoOffset && proposal(local) == nullptr &&
      synced_ms - state.synced_ms >
          std::max(local.delete_retention_ms / 4, kLeastBetweenSyncCommits.count())) {
    propose_aside(local).synced_ms = synced_ms;
  }
}

Offset PartitionCopy::start_to_follow(const CopyPosition& local) const {
  if (local.mirror->origin == kNoOffset || local.mirror->is_stopped()) return kNoOffset;
  INJECTED_BUG("mirror: keeps what the source has deleted", return kNoOffset);
  const Offset start = std::max(source_start_, local.mirror->origin);
  return start > local.log_start ? start : kNoOffset;
}

// ---- Promotion ----

void PartitionCopy::source_ends_at(const CopyPosition& local, Offset end, Instant asked_at) {
  if (end != local.end || end != local.high_watermark) return quiet_.reset();
  if (!quiet_.has_value()) quiet_ = {end, asked_at, asked_at};
  quiet_->until = std::max(quiet_->until, asked_at);
}

std::string PartitionCopy::waiting_for(const CopyPosition& local) const {
  if (std::string why = problem(local); !why.empty()) return why;
  if (const int64_t lag = progress_.lag_records(copied(local)); lag > 0) {
    return absl::StrCat(lag, " records are not copied yet");
  }
  if (!is_verified_) return "the source has not responded yet";
  if (local.open_transactions > 0) return "a transaction is open in the source";
  if (!quiet_.has_value() || quiet_->end != local.end || quiet_->until - quiet_->since < kQuiet) {
    return "five seconds without a new record";
  }
  return "";
}

std::string PartitionCopy::problem(const CopyPosition& local) const {
  return local.obstacle.empty() ? trouble_ : local.obstacle;
}

}  // namespace barnabas::mirror
