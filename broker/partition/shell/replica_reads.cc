#include "broker/partition/shell/replica_reads.h"

#include <glog/logging.h>

#include <algorithm>
#include <optional>

#include "broker/partition/shell/aborted_reads.h"
#include "broker/partition/shell/nonempty_batches.h"
#include "common/probe.h"
#include "common/status.h"

namespace barnabas::partition {

using kafka::ErrorCode;

namespace {

// Followers and repairs see only the local log.
Offset start_for(const Replica& replica, const FetchArgs& args) {
  return args.replica.has_value() || args.with_emptied ? replica.log().local_start()
                                                       : replica.log_start();
}

FetchResult failed_fetch(const Replica& replica, const FetchArgs& args, ErrorCode error) {
  FetchResult answer;
  answer.error = error;
  if (replica.has_log()) answer.log_start = start_for(replica, args);
  if (error == ErrorCode::kNotLeaderOrFollower || error == ErrorCode::kFencedLeaderEpoch) {
    answer.leader = replica.hint();
  }
  return answer;
}

// Where the sender must truncate first, if the record before its fetch offset differs from ours.
std::optional<storage::EpochEnd> divergence(const storage::Log& log, const FetchArgs& args) {
  if (args.last_fetched_epoch == kNoLeaderEpoch) return std::nullopt;
  INJECTED_BUG("partition: a follower never hears that it diverges", return std::nullopt);
  const storage::EpochEnd ours = log.epoch_end(args.last_fetched_epoch);
  // This log has deleted the earlier records and their epochs, so there is nothing to compare.
  if (ours.end == kNoOffset && args.offset == log.local_start()) return std::nullopt;
  if (ours.epoch < args.last_fetched_epoch || ours.end < args.offset) return ours;
  return std::nullopt;
}

// Equal epochs of the record below an offset mean equal logs below it.
bool agrees(const storage::Log& log, Offset end, LeaderEpoch epoch_before) {
  if (end <= log.local_start()) return true;
  return end <= log.end() && log.epoch_before(end) == epoch_before;
}

// An ISR or ELR member has every committed record, so its log matches ours below our log start.
bool may_be_elected(const PartitionCore& core, BrokerId replica) {
  return core.in_sync().in_maximal(replica) ||
         std::ranges::count(core.state().eligible, replica) > 0;
}

// An empty replica holds nothing that could differ, and the records it deleted were committed.
bool is_emptied(const Replica& replica, BrokerId follower, Offset end, Offset local_start) {
  return end == local_start && end <= replica.log().end() &&
         may_be_elected(replica.core(), follower);
}

// S65: a follower that starts again at a log start inside a batch must copy that whole batch, which
// lowers its log start for a moment. So the start of its empty log proves nothing.
void note_follower_start(PartitionCore& core, BrokerId follower, Offset end, Offset local_start) {
  if (end == local_start && end < core.high_watermark() && !may_be_elected(core, follower)) return;
  core.follower_starts_at(follower, local_start);
}

// S32: the follower cannot become equal to this log by appending to its own. It lacks records that
// are still here, or it ends at our log start with a record that we can no longer compare.
bool must_start_again(const Replica& replica, const FetchArgs& args) {
  const storage::Log& log = replica.log();
  if (may_be_elected(replica.core(), args.replica->broker)) return false;
  if (args.local_start > log.local_start()) {
    INJECTED_BUG("partition: a follower never goes below its log start", return false);
    return true;
  }
  if (args.offset != log.local_start() || args.last_fetched_epoch == kNoLeaderEpoch) return false;
  INJECTED_BUG("partition: a follower continues a log that cannot be compared", return false);
  return args.last_fetched_epoch < log.first_epoch() || divergence(log, args).has_value();
}

// As Log::read(), without the batches that have no records (nonempty_batches.h).
absl::StatusOr<Buffer> read_nonempty_batches(const storage::Log& log, storage::ReadRequest request,
                                             storage::ColdBytes* cold,
                                             storage::FileRead& unlocked) {
  constexpr int kReadsAtMost = 1000;  // each read may find a segment with several empty batches
  Buffer last;
  Offset& from = request.from;
  for (int i = 0; i < kReadsAtMost && from < request.below; ++i) {
    if (const Offset next = log.segments().skip_emptied(from); next < request.below) from = next;
    ASSIGN_OR_RETURN(Buffer bytes, log.read(request, cold, &unlocked));
    if (bytes.empty()) break;
    if (bytes.piped()) return bytes;  // each batch has records (ReadRequest::pin_below)
    if (Buffer filled = with_records(bytes, from); !filled.empty()) return filled;
    last = last_empty_batch(bytes, from);
  }
  return last;
}

// The epoch of a remote offset is added later, if it is known.
ListOffsetsResult offset_with_epoch(const Replica& replica, Offset offset) {
  const storage::Log& log = replica.log();
  return {.offset = offset,
          .leader_epoch = offset < log.end() ? log.epoch_before(offset.next()) : log.last_epoch()};
}

bool starts_in_gap(const storage::Log& log, Offset offset) {
  const std::optional<storage::Gap> gap = log.next_gap(offset);
  return gap.has_value() && gap->begin.offset <= offset;
}

// One fetch of one partition, with a path for each kind of reader. A step that returns false has
// completed the response.
class FetchPaths {
 public:
  FetchPaths(Replica& replica, ProducerTracker& producers, const FetchArgs& args,
             storage::ColdBytes* cold, storage::FileRead& unlocked, FetchResult& answer,
             Outcome& outcome)
      : replica_(replica),
        core_(replica.core()),
        producers_(producers),
        args_(args),
        cold_(cold),
        unlocked_(unlocked),
        answer_(answer),
        outcome_(outcome) {}

  // Reads up to the log end offset. Each fetch, even one that only counts, reports progress.
  void serve_follower(const ReplicaIdentity& follower) {
    if (!check_epoch() || !check(core_.check_replica(follower, args_.leader_epoch))) return;
    if (!add_offsets()) return;
    // A follower that ends in the deleted range has nothing to truncate that matters.
    const bool in_deleted = args_.offset <= log().local_start();
    if ((!in_deleted && !check_history()) || !check_range()) return;
    if (must_start_again(replica_, args_)) {
      core_.forget_progress(follower.broker, replica_.clock().now());
      return reject(ErrorCode::kOffsetOutOfRange);
    }
    note_follower_start(core_, follower.broker, args_.offset, args_.local_start);
    answer_.readable_end = log().end();
    const absl::Status status = args_.count_from != kNoOffset ? count_bytes() : read_all_batches();
    if (!end_read()) return;
    if (status.ok()) return note_progress(follower.broker);
    if (!is_uncommitted_gap(status, follower.broker)) return read_failed(status);
    replica_.log_failed(status, "reading", outcome_);
    reject(ErrorCode::kKafkaStorageError);
  }

  // Reads committed records, without the batches that compaction has emptied.
  void serve_consumer() {
    if (!locate_consumer()) return;
    limit_to_committed();
    end_committed_read(has_room() ? keep(read_nonempty_batches(log(), request(), cold_, unlocked_))
                                  : absl::OkStatus());
  }

  // Reads committed batches of the local log, also the emptied ones.
  void serve_repair() {
    if (!check_epoch() || !add_offsets() || !check_history() || !check_range()) return;
    if (!check_preferred_replica()) return;
    limit_to_committed();
    end_committed_read(read_all_batches());
  }

  // Counts the committed bytes that a waiting client could read.
  void serve_count() {
    if (!locate_consumer()) return;
    limit_to_committed();
    end_committed_read(count_bytes());
  }

  // False: the request ended early, and the outcome needs no carrying out.
  bool has_outcome() const { return has_outcome_; }

 private:
  const storage::Log& log() const { return replica_.log(); }
  void reject(ErrorCode error) { answer_ = failed_fetch(replica_, args_, error); }
  bool check(ErrorCode error) {
    if (error != ErrorCode::kNone) reject(error);
    return error == ErrorCode::kNone;
  }

  // ---- Before the read ----

  bool check_epoch() { return check(replica_.check_epoch(args_.leader_epoch, args_.any_replica)); }

  bool add_offsets() {
    answer_.high_watermark = core_.high_watermark();
    answer_.last_stable_offset = producers_.last_stable();
    answer_.log_start = start_for(replica_, args_);
    if (replica_.require(answer_.last_stable_offset <= answer_.high_watermark,
                         "the last stable offset is above the high watermark")) {
      return true;
    }
    has_outcome_ = true;
    return check(ErrorCode::kKafkaStorageError);
  }

  bool check_history() {
    const std::optional<storage::EpochEnd> diverging = divergence(log(), args_);
    if (!diverging.has_value()) return true;
    if (diverging->end == kNoOffset) return check(ErrorCode::kOffsetOutOfRange);
    answer_.diverging = diverging;
    return false;
  }

  bool check_range() {
    return (args_.offset >= answer_.log_start && args_.offset <= log().end()) ||
           check(ErrorCode::kOffsetOutOfRange);
  }

  bool check_preferred_replica() {
    if (!core_.leading() || args_.nearby.empty()) return true;
    answer_.preferred = core_.best_follower(args_.nearby, args_.offset);
    return answer_.preferred == kNoBroker;
  }

  // True if this replica's local log serves the consumer's offset.
  bool locate_consumer() {
    if (!check_epoch() || !add_offsets()) return false;
    // The local log does not know the epochs of remote records.
    const Offset local_start = log().local_start();
    const bool follows_remote = answer_.log_start < local_start && args_.offset <= local_start;
    if ((!follows_remote && !check_history()) || !check_range()) return false;
    if (args_.offset >= local_start) return check_preferred_replica();
    // A follower's metadata may not show the remote records yet.
    if (!core_.leading()) return check(ErrorCode::kNotLeaderOrFollower);
    answer_.readable_end = committed_end();
    answer_.remote = replica_.remote_reader();
    return false;
  }

  Offset committed_end() const {
    return args_.read_committed ? answer_.last_stable_offset : answer_.high_watermark;
  }

  void limit_to_committed() {
    answer_.readable_end = committed_end();
    INJECTED_BUG("partition: consumers read beyond the high watermark",
                 answer_.readable_end = log().end());
    answer_.in_older_segment = log().segment_end(args_.offset) < answer_.readable_end;
    lists_aborted_ = args_.read_committed && producers_.has_aborted();
  }

  // ---- The read, below `answer_.readable_end` ----

  bool has_room() const {
    return args_.offset < answer_.readable_end && (args_.max_bytes > 0 || args_.at_least_one);
  }

  storage::ReadRequest request() const {
    // Only committed records are pinned, because they are almost never truncated.
    const Offset pin_below =
        args_.zero_copy && !lists_aborted_ ? core_.high_watermark() : Offset{0};
    return {args_.offset, args_.max_bytes, answer_.readable_end, args_.at_least_one, pin_below};
  }

  absl::Status keep(absl::StatusOr<Buffer>&& records) {
    if (!records.ok()) return records.status();
    answer_.records = *std::move(records);
    if (answer_.records.piped())
      answer_.piped_end = unlocked_.result->next.base.value_or(kNoOffset);
    return absl::OkStatus();
  }

  absl::Status read_all_batches() {
    return has_room() ? keep(log().read(request(), cold_, &unlocked_)) : absl::OkStatus();
  }

  absl::Status count_bytes() {
    ASSIGN_OR_RETURN(answer_.counted_bytes,
                     log().bytes_between(args_.count_from, answer_.readable_end, cold_));
    return absl::OkStatus();
  }

  // ---- After the read ----

  // False: the caller reads the file without the lock, and retries.
  bool end_read() {
    has_outcome_ = !unlocked_.is_due() && (cold_ == nullptr || !cold_->missed());
    // Records must not leave without their aborted transactions.
    if (!has_outcome_) answer_.records = Buffer();
    return has_outcome_;
  }

  void end_committed_read(absl::Status status) {
    if (status.ok() && lists_aborted_)
      status = list_aborted_transactions(producers_, answer_, cold_);
    if (end_read() && !status.ok()) read_failed(status);
  }

  void read_failed(const absl::Status& status) {
    reject(replica_.read_failed(status, "reading", outcome_));
  }

  // A member of the ISR or ELR lacks these records, so they are not committed and a new leader may
  // drop them.
  bool is_uncommitted_gap(const absl::Status& status, BrokerId follower) const {
    return absl::IsDataLoss(status) && args_.offset >= core_.high_watermark() &&
           may_be_elected(core_, follower) && starts_in_gap(log(), args_.offset);
  }

  void note_progress(BrokerId follower) {
    const bool proved = args_.last_fetched_epoch != kNoLeaderEpoch ||
                        args_.offset <= log().local_start() ||
                        is_emptied(replica_, follower, args_.offset, args_.local_start);
    core_.follower_fetched(follower, args_.offset, proved, replica_.log_view(),
                           replica_.clock().now(), outcome_.effects, args_.asked);
    if (args_.on_disk) {
      const DurableReport report{core_.leader_epoch(), args_.offset, args_.last_fetched_epoch,
                                 args_.local_start};
      core_.follower_reported(follower, report, proved, replica_.log_view(), replica_.clock().now(),
                              outcome_.effects, args_.asked);
    }
    answer_.high_watermark = core_.high_watermark();
    answer_.last_stable_offset = producers_.last_stable();
    answer_.out_of_sync = !core_.in_sync().is_committed(follower);
  }

  Replica& replica_;
  PartitionCore& core_;
  ProducerTracker& producers_;
  const FetchArgs& args_;
  storage::ColdBytes* const cold_;
  storage::FileRead& unlocked_;
  FetchResult& answer_;
  Outcome& outcome_;
  bool lists_aborted_ = false;
  bool has_outcome_ = false;
};

}  // namespace

bool serve_fetch(Replica& replica, ProducerTracker& producers, const FetchArgs& args,
                 storage::ColdBytes* cold, storage::FileRead& unlocked, FetchResult& answer,
                 Outcome& outcome) {
  FetchPaths fetch(replica, producers, args, cold, unlocked, answer, outcome);
  if (args.replica.has_value()) {
    fetch.serve_follower(*args.replica);
  } else if (args.count_from != kNoOffset) {
    fetch.serve_count();
  } else if (args.with_emptied) {
    fetch.serve_repair();
  } else {
    fetch.serve_consumer();
  }
  return fetch.has_outcome();
}

bool fetch_is_ready(const Replica& replica, const ProducerTracker& producers,
                    const FetchArgs& args) {
  if (replica.check_epoch(args.leader_epoch, args.any_replica) != ErrorCode::kNone) return true;
  Offset visible = args.read_committed ? producers.last_stable() : replica.core().high_watermark();
  if (args.replica.has_value()) visible = replica.log().end();
  return args.offset < visible || args.offset < start_for(replica, args);
}

bool serve_report(Replica& replica, const ReplicaIdentity& from, const DurableReport& report,
                  DurableReportAnswer& answer, Outcome& outcome) {
  PartitionCore& core = replica.core();
  answer.leader_epoch = core.leader_epoch();
  answer.error = replica.is_out_of_service() ? replica.out_of_service_error()
                                             : core.check_replica(from, report.leader_epoch);
  if (answer.error != ErrorCode::kNone) return false;
  note_follower_start(core, from.broker, report.durable_end, report.local_start);
  const bool same = agrees(replica.log(), report.durable_end, report.epoch_before_end) ||
                    is_emptied(replica, from.broker, report.durable_end, report.local_start);
  if (!same) answer.error = ErrorCode::kOffsetOutOfRange;
  if (same && report.compacted_to != kNoOffset) {
    core.follower_compacted_to(from.broker, report.compacted_to);
  }
  // Leave it unset until every follower has reported its progress.
  if (const Offset all = core.lowest_compacted_to(replica.log().compaction().compacted_to());
      all > Offset{0}) {
    answer.all_compacted_to = all;
  }
  core.follower_reported(from.broker, report, same, replica.log_view(), replica.clock().now(),
                         outcome.effects);
  answer.high_watermark = core.high_watermark();
  return true;
}

ListOffsetsResult serve_list_offsets(Replica& replica, const ProducerTracker& producers,
                                     const ListOffsetsArgs& args, storage::ColdBytes* cold,
                                     storage::TimestampSearch& search, Outcome& outcome) {
  ListOffsetsResult answer;
  answer.error = replica.check_epoch(args.leader_epoch, args.any_replica);
  if (answer.error != ErrorCode::kNone) return answer;

  const storage::Log& log = replica.log();
  const PartitionCore& core = replica.core();
  // S26: records below the epoch's start may be committed although the high watermark is lower.
  const bool known = args.replica || core.high_watermark() >= core.epoch_start();
  Offset below = args.read_committed ? producers.last_stable() : core.high_watermark();
  if (args.replica) below = log.end();
  const RemoteLog* const remote = replica.remote();
  absl::StatusOr<std::optional<storage::TimestampHit>> hit;
  switch (args.kind) {
    case ListOffsetsKind::kLatest:
      if (!known) {
        answer.error = ErrorCode::kOffsetNotAvailable;
        return answer;
      }
      answer.offset = below;
      answer.leader_epoch = core.leader_epoch();
      return answer;
    case ListOffsetsKind::kEarliest:
      return offset_with_epoch(replica, replica.log_start());
    case ListOffsetsKind::kEarliestLocal:
      return offset_with_epoch(replica, std::max(log.readable_start(), replica.log_start()));
    case ListOffsetsKind::kLatestTiered:
      if (remote == nullptr || remote->range().end <= replica.log_start()) return answer;
      answer.offset = advance(remote->range().end, int64_t{-1});
      answer.leader_epoch = remote->range().last_epoch;
      return answer;
    case ListOffsetsKind::kEarliestPendingUpload:
      if (remote == nullptr || replica.log_start() == log.end()) return answer;
      return offset_with_epoch(replica, std::max(remote->range().end, replica.log_start()));
    case ListOffsetsKind::kMaxTimestamp:
      // The largest timestamp may be in committed records above the high watermark.
      if (!known) {
        answer.error = ErrorCode::kOffsetNotAvailable;
        return answer;
      }
      hit = log.max_timestamp(below, cold, &search);
      break;
    case ListOffsetsKind::kTimestamp:
      hit = log.find_timestamp(args.timestamp_ms, below, cold, &search);
      break;
  }
  if (cold != nullptr && cold->missed()) return answer;  // cold read: the caller retries
  if (!hit.ok()) {
    answer.error = replica.read_failed(hit.status(), "looking for a timestamp", outcome);
    return answer;
  }
  if (!hit->has_value()) {
    // The match may be in committed records above the high watermark.
    if (!known) answer.error = ErrorCode::kOffsetNotAvailable;
    return answer;
  }
  answer.offset = (*hit)->offset;
  answer.timestamp_ms = (*hit)->timestamp_ms;
  answer.leader_epoch = (*hit)->epoch;
  return answer;
}

EpochEndResult serve_epoch_end(const Replica& replica, LeaderEpoch asked, LeaderEpoch current) {
  EpochEndResult answer;
  answer.error = replica.check_epoch(current);
  if (answer.error == ErrorCode::kNone) answer.end = replica.log().epoch_end(asked);
  return answer;
}

absl::StatusOr<Buffer> serve_read_log(Replica& replica, Offset from, size_t max_bytes, Offset below,
                                      storage::ColdBytes* cold, storage::FileRead& unlocked,
                                      Outcome& outcome) {
  absl::StatusOr<Buffer> got =
      replica.log().read({from, max_bytes, below, /*at_least_one=*/true}, cold, &unlocked);
  // A coordinator loads nothing from damaged batches (S25). It retries until they are repaired.
  if (absl::IsDataLoss(got.status()) && !replica.is_out_of_service()) {
    replica.read_failed(got.status(), "reading", outcome);
  }
  return got;
}

}  // namespace barnabas::partition
