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
  // Below feature level 8, only an unclean election can put deleted records in another history.
  const bool same_history = replica.verified_data() ? may_be_elected(replica.core(), follower)
                                                    : replica.core().lineage() == Lineage{0};
  return end == local_start && end <= replica.log().end() && same_history;
}

// S65: a follower that starts again at a log start inside a batch must copy that whole batch, which
// lowers its log start for a moment. So the start of its empty log proves nothing.
void note_follower_start(PartitionCore& core, BrokerId follower, Offset end, Offset local_start) {
  if (end == local_start && end < core.high_watermark() && !may_be_elected(core, follower)) return;
  core.follower_starts_at(follower, local_start);
}

// S32: the follower cannot become equal to this log by appending to its own. It lacks records that
// are still here, or it ends at our log start with a record that we can no longer compare.
// Followers from before feature level 8 would repeat such a fetch forever.
bool must_start_again(const Replica& replica, const FetchArgs& args) {
  const storage::Log& log = replica.log();
  if (!replica.verified_data() || may_be_elected(replica.core(), args.replica->broker))
    return false;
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

// Reads the records below `below`, or only counts their bytes, as `args` requests.
absl::Status read_or_count_records(const storage::Log& log, const FetchArgs& args, Offset below,
                                   Offset pin_below, FetchResult& answer, storage::ColdBytes* cold,
                                   storage::FileRead& unlocked) {
  if (args.count_from != kNoOffset) {
    ASSIGN_OR_RETURN(answer.counted_bytes, log.bytes_between(args.count_from, below, cold));
  } else if (args.offset < below && (args.max_bytes > 0 || args.at_least_one)) {
    const storage::ReadRequest request{args.offset, args.max_bytes, below, args.at_least_one,
                                       pin_below};
    ASSIGN_OR_RETURN(answer.records, args.replica.has_value() || args.with_emptied
                                         ? log.read(request, cold, &unlocked)
                                         : read_nonempty_batches(log, request, cold, unlocked));
    if (answer.records.piped()) answer.piped_end = unlocked.result->next.base.value_or(kNoOffset);
  }
  return absl::OkStatus();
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

bool may_read_above_high_watermark(const FetchArgs& args) {
  INJECTED_BUG("partition: consumers read beyond the high watermark", return true);
  return args.replica.has_value();
}

}  // namespace

bool serve_fetch(Replica& replica, ProducerTracker& producers, const FetchArgs& args,
                 storage::ColdBytes* cold, storage::FileRead& unlocked, FetchResult& answer,
                 Outcome& outcome) {
  const auto reject = [&](ErrorCode error) {
    answer = failed_fetch(replica, args, error);
    return false;
  };
  PartitionCore& core = replica.core();
  ErrorCode error = replica.check_epoch(args.leader_epoch, args.any_replica);
  if (error == ErrorCode::kNone && args.replica.has_value()) {
    error = core.check_replica(*args.replica, args.leader_epoch);
  }
  if (error != ErrorCode::kNone) return reject(error);

  const storage::Log& log = replica.log();
  const bool follower = args.replica.has_value();
  answer.high_watermark = core.high_watermark();
  answer.last_stable_offset = producers.last_stable();
  if (!replica.require(answer.last_stable_offset <= answer.high_watermark,
                       "the last stable offset is above the high watermark")) {
    answer = failed_fetch(replica, args, ErrorCode::kKafkaStorageError);
    return true;
  }
  answer.log_start = start_for(replica, args);
  // A follower that ends in the deleted range has nothing to truncate that matters.
  const bool in_deleted =
      (follower ? replica.verified_data() : answer.log_start < log.local_start()) &&
      args.offset <= log.local_start();
  if (const auto diverging = in_deleted ? std::nullopt : divergence(log, args)) {
    if (diverging->end == kNoOffset) return reject(ErrorCode::kOffsetOutOfRange);
    answer.diverging = diverging;
    return false;
  }
  if (args.offset < answer.log_start || args.offset > log.end()) {
    return reject(ErrorCode::kOffsetOutOfRange);
  }
  if (args.offset < log.local_start()) {
    // A follower's metadata may not show the remote records yet.
    if (!core.leading()) return reject(ErrorCode::kNotLeaderOrFollower);
    answer.readable_end = args.read_committed ? answer.last_stable_offset : answer.high_watermark;
    answer.remote = replica.remote_reader();
    return false;
  }
  if (follower) {
    if (must_start_again(replica, args)) {
      core.forget_progress(args.replica->broker, replica.clock().now());
      return reject(ErrorCode::kOffsetOutOfRange);
    }
    note_follower_start(core, args.replica->broker, args.offset, args.local_start);
  }
  if (core.leading() && !args.nearby.empty()) {
    answer.preferred = core.best_follower(args.nearby, args.offset);
    if (answer.preferred != kNoBroker) return false;
  }
  const bool all = may_read_above_high_watermark(args);
  const bool read_committed = args.read_committed && !all;
  answer.readable_end = all ? log.end() : core.high_watermark();
  if (read_committed) answer.readable_end = answer.last_stable_offset;
  answer.in_older_segment = !follower && log.segment_end(args.offset) < answer.readable_end;
  const bool lists_aborted = read_committed && producers.has_aborted();
  // Only committed records are pinned, because they are almost never truncated.
  const Offset pin_below = args.zero_copy && !lists_aborted ? core.high_watermark() : Offset{0};
  absl::Status status =
      read_or_count_records(log, args, answer.readable_end, pin_below, answer, cold, unlocked);
  if (status.ok() && lists_aborted) status = list_aborted_transactions(producers, answer, cold);
  if (unlocked.is_due() || (cold != nullptr && cold->missed())) {
    // The caller retries. Records must not leave without their aborted transactions.
    answer.records = Buffer();
    return false;
  }
  if (!status.ok()) {
    // A member of the ISR or ELR lacks these records, so they are not committed and a new leader
    // may drop them.
    if (follower && absl::IsDataLoss(status) && args.offset >= core.high_watermark() &&
        may_be_elected(core, args.replica->broker) && starts_in_gap(log, args.offset)) {
      replica.log_failed(status, "reading", outcome);
      answer = failed_fetch(replica, args, ErrorCode::kKafkaStorageError);
    } else {
      answer = failed_fetch(replica, args, replica.read_failed(status, "reading", outcome));
    }
  }
  if (follower && answer.error == ErrorCode::kNone) {
    const bool proved = args.last_fetched_epoch != kNoLeaderEpoch ||
                        args.offset <= log.local_start() ||
                        is_emptied(replica, args.replica->broker, args.offset, args.local_start);
    core.follower_fetched(args.replica->broker, args.offset, proved, replica.log_view(),
                          replica.clock().now(), outcome.effects, args.asked);
    if (args.on_disk) {
      const DurableReport report{core.leader_epoch(), args.offset, args.last_fetched_epoch,
                                 args.local_start};
      core.follower_reported(args.replica->broker, report, proved, replica.log_view(),
                             replica.clock().now(), outcome.effects, args.asked);
    }
    answer.high_watermark = core.high_watermark();
    answer.last_stable_offset = producers.last_stable();
    answer.out_of_sync = !core.in_sync().is_committed(args.replica->broker);
  }
  return true;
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
  // Leave it unset until every follower has reported its progress, which older releases do not.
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
