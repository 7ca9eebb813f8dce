#include "broker/tier/replica/tiered_reads.h"

#include <limits>
#include <utility>

#include "broker/partition/shell/aborted_reads.h"
#include "broker/partition/shell/nonempty_batches.h"
#include "common/probe.h"
#include "common/status.h"

namespace barnabas::tier {

using kafka::ErrorCode;

namespace {

// S45. Clients retry KAFKA_STORAGE_ERROR silently, and report CORRUPT_MESSAGE.
ErrorCode error_of_tier(const absl::Status& status) {
  return absl::IsDataLoss(status) ? ErrorCode::kCorruptMessage : ErrorCode::kKafkaStorageError;
}

bool needs_aborted_transactions(const partition::FetchArgs& args) {
  INJECTED_BUG("tier: a fetch names no aborted transactions", return false);
  return args.read_committed;
}

}  // namespace

void TieredReads::fetch(const partition::FetchArgs& args, partition::FetchResult& answer) const {
  Reader reader = new_reader();
  absl::Status status;
  if (args.count_from != kNoOffset) {
    status = reader.prepare(args.offset);
    if (status.ok()) answer.counted_bytes = std::numeric_limits<int32_t>::max();
  } else {
    absl::StatusOr<Reader::Records> read =
        reader.read(args.offset, args.max_bytes, answer.readable_end, args.at_least_one);
    status = read.status();
    if (read.ok()) {
      Offset from = args.offset;
      answer.records = partition::with_records(read->batches, from);
      if (answer.records.empty()) answer.records = partition::last_empty_batch(read->batches, from);
      if (needs_aborted_transactions(args)) {
        partition::list_aborted_transactions(storage::AbortedLookup(std::move(read->aborted)),
                                             answer);
      }
    }
  }
  answer.in_older_segment = status.ok();
  if (status.ok()) return;
  if (absl::IsDataLoss(status)) answer.error = ErrorCode::kCorruptMessage;
  INJECTED_BUG("tier: a miss is out of range", answer.error = ErrorCode::kOffsetOutOfRange);
  answer.readable_end = args.offset;
}

bool TieredReads::is_ready(Offset offset) const {
  return !leading_ || !absl::IsUnavailable(new_reader().prepare(offset));
}

absl::StatusOr<Buffer> TieredReads::read(Offset from, size_t max_bytes, Offset below) const {
  if (!leading_) return absl::UnavailableError("only the leader reads tiered records");
  ASSIGN_OR_RETURN(Reader::Records read,
                   new_reader().read(from, max_bytes, below, /*at_least_one=*/true));
  return std::move(read.batches);
}

void TieredReads::list_offsets(const partition::ListOffsetsArgs& args,
                               partition::ListOffsetsResult& answer) const {
  const bool by_time = args.kind == partition::ListOffsetsKind::kTimestamp;
  if (!by_time && args.kind != partition::ListOffsetsKind::kMaxTimestamp) {
    if (!holds(answer.offset) || !leading_) return;
    // The offset is right without its epoch, so it does not wait for the store.
    const absl::StatusOr<ManifestPtr> manifest = loader_.manifest(id_, *tier_);
    if (manifest.ok()) answer.leader_epoch = epoch_at(**manifest, answer.offset);
    return;
  }
  if (!leading_) {
    answer = {.error = ErrorCode::kNotLeaderOrFollower};
    return;
  }
  // Everything below the local start is committed and stable.
  Reader reader = new_reader();
  const Reader::Hit hit =
      by_time ? reader.find_timestamp(args.timestamp_ms, local_start_)
              : reader.max_timestamp(std::max<int64_t>(answer.timestamp_ms, 0), local_start_);
  if (!hit.ok()) {
    answer = {.error = error_of_tier(hit.status()),
              .awaits_store = !absl::IsDataLoss(hit.status())};
  } else if (hit->has_value()) {
    answer = {.offset = (*hit)->offset,
              .timestamp_ms = (*hit)->timestamp_ms,
              .leader_epoch = (*hit)->epoch};
  }
}

partition::EpochEndResult TieredReads::epoch_end(LeaderEpoch asked) const {
  // A consumer that has read all tiered records must not wait for the store.
  if (tier_->last_epoch != kNoLeaderEpoch && asked >= tier_->last_epoch) {
    return {ErrorCode::kNone, {tier_->last_epoch, local_start_}};
  }
  const absl::StatusOr<ManifestPtr> manifest = loader_.manifest(id_, *tier_);
  if (!manifest.ok()) return {error_of_tier(manifest.status()), {}};
  return {ErrorCode::kNone, tier::epoch_end(**manifest, asked, local_start_)};
}

std::optional<int64_t> TieredReads::timestamp_near(Offset offset) const {
  if (!leading_) return std::nullopt;
  const absl::StatusOr<ManifestPtr> manifest = loader_.manifest(id_, *tier_);
  if (!manifest.ok()) return std::nullopt;
  const int object = object_at(**manifest, offset);
  if (object == (*manifest)->objects_size()) return std::nullopt;
  return (*manifest)->objects(object).first_timestamp();
}

}  // namespace barnabas::tier
