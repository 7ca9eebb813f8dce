#include "storage/log/log.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

#include "common/crc32c.h"
#include "common/status.h"
#include "kafka/records/builder.h"
#include "kafka/records/stamp.h"
#include "storage/log/recovery.h"
#include "storage/log/resources.h"
#include "storage/log/segment/file_names.h"

namespace barnabas::storage {
namespace {

// Positions and offsets in an index are 32 bits wide.
constexpr uint64_t kMaxSegmentBytes = std::numeric_limits<int32_t>::max();

// Each unflushed segment holds three descriptors. Beyond this limit the active segment grows.
constexpr size_t kMaxUnflushedSegments = 128;

bool fits_relative_offset(Offset base, Offset last) {
  return distance(base, last) <= std::numeric_limits<int32_t>::max();
}

// Capped, because a read takes up to one interval of extra bytes to find its first batch.
int32_t index_interval(const LogOptions& options) {
  return std::min(options.index_interval_bytes, int32_t{1} << 20);
}

// An append adds at most 2^31 offsets. A peer or a damaged file can name any log start offset.
absl::Status check_offsets_remain(Offset end) {
  if (end.value() <= INT64_MAX - (int64_t{1} << 32)) return absl::OkStatus();
  return absl::InvalidArgumentError("append beyond the largest offset");
}

// Whether `batch` is empty (only a header) and straddles `end`. Compaction merges emptied batches,
// and a follower's log may end between two of the original ones.
bool is_empty_batch_across(const kafka::BatchView& batch, Offset end) {
  return batch.base_offset() < end && end < batch.next_offset() &&
         batch.size() == kafka::kBatchHeaderSize && !batch.has_producer() && batch.crc_matches();
}

}  // namespace

absl::StatusOr<std::unique_ptr<Log>> Log::open(Disk& disk, std::string directory,
                                               LogOptions options, RecoveryHints hints) {
  std::unique_ptr<Log> log(new Log(disk, std::move(directory), std::move(options)));
  RETURN_IF_ERROR(log->recover(hints));
  return log;
}

Log::Log(Disk& disk, std::string directory, LogOptions options)
    : options_(std::move(options)),
      resources_(options_.resources != nullptr ? options_.resources
                                               : std::make_shared<LogResources>()),
      home_{disk, resources_->files(), std::move(directory), index_interval(options_)},
      epochs_(files_, options_.checksums),
      tail_(resources_->tail_budget()) {}

absl::Status Log::recover(const RecoveryHints& hints) {
  ASSIGN_OR_RETURN(RecoveredLog found, recover_log(home_, hints, epochs_.wants_checksums()));
  segments_.recovered(std::move(found.segments));
  epochs_.recovered(std::move(found.epochs), std::move(found.epoch_checksum),
                    !hints.clean || found.epochs_derived, found.epochs_owed);
  snapshots_.recovered(std::move(found.snapshots));
  txn_indexes_.recovered(found.txn_indexes);
  report_ = found.report;
  damage_.recovered(hints.keep_gaps, found.lone_epoch);
  local_start_ = found.start;
  end_ = found.end;
  flush_.set_synced_end(end_);
  check_offsets();
  RETURN_IF_ERROR(compaction_.recover(found.compaction_marks));
  if (found.names_unsynced) {
    flush_.void_journal_from(
        local_start_);  // it may hold batches of an earlier log of this partition
    RETURN_IF_ERROR(files_.mark_directory_new());
  } else if (active().size() == 0) {
    flush_.set_early_name(active().base(), FlushState::Name::kDurable);
  }
  // A snapshot above the end describes lost batches. A crash must not revive it over new ones.
  if (!snapshots_.offsets().empty() && snapshots_.offsets().back() > end_) files_.mark_truncated();
  RETURN_IF_ERROR(snapshots_.drop_above(end_));
  // Save memory: a broker may have very many logs, and append to few of them.
  const absl::Status dropped = drop_idle_index();
  return absl::IsResourceExhausted(dropped) ? absl::OkStatus() : dropped;
}

void Log::check_offsets() {
  invariants_.require(segments_.size() > 0, "a log has no segment");
  invariants_.require(local_start_ <= end_, "a log starts above its end");
  invariants_.require(durable_end() <= end_, "a log is durable beyond its end (S17)");
  invariants_.require(file_synced_end() <= durable_end(),
                      "a log's files are synced beyond its durable end");
}

absl::StatusOr<Appended> Log::append_as_leader(std::string_view bytes, LeaderEpoch epoch,
                                               WallTime now) {
  RETURN_IF_ERROR(files_.usable());
  RETURN_IF_ERROR(check_offsets_remain(end_));
  if (epoch < last_epoch()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "append in epoch ", epoch.value(), " to a log that is in epoch ", last_epoch().value()));
  }
  Batches batches;
  kafka::BatchStream stream(bytes);
  while (const auto batch = stream.next()) batches.push_back(*batch);
  if (!stream.rest().empty() || batches.empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat("append of ", bytes.size(),
                     " bytes that are not whole batches: ", stream.status().message()));
  }
  if (options_.one_batch_per_append && batches.size() != 1) {
    return absl::InvalidArgumentError("append of several batches where only one is allowed");
  }
  absl::InlinedVector<kafka::BatchStamp, 4> stamps(batches.size());
  absl::InlinedVector<std::string_view, 8> pieces;
  pieces.reserve(batches.size() * 2);
  Offset next = end_;
  for (size_t i = 0; i < batches.size(); ++i) {
    if (batches[i].last_offset_delta() < 0) {
      return absl::InvalidArgumentError("append of a batch with a negative last offset delta");
    }
    stamps[i] = kafka::make_stamp(batches[i], next, epoch);
    pieces.push_back(kafka::view(stamps[i]));
    pieces.push_back(batches[i].bytes().substr(kafka::kBatchStampSize));
    next = advance(next, int64_t{batches[i].last_offset_delta()});
    if (!fits_relative_offset(end_, next)) {
      return absl::InvalidArgumentError("append of more offsets than one segment can name");
    }
    next = next.next();
  }
  const Offset first = end_;
  RETURN_IF_ERROR(append(batches, pieces, bytes.size(), epoch, now));
  tail_.append(first, end_, pieces);
  page_cache_.appended(/*as_follower=*/false);
  return Appended{first, end_};
}

absl::StatusOr<Appended> Log::append_as_follower(std::string_view bytes, WallTime now) {
  RETURN_IF_ERROR(files_.usable());
  RETURN_IF_ERROR(check_offsets_remain(end_));
  Batches batches;
  kafka::BatchStream stream(bytes);
  Offset next = end_;
  size_t size = 0;
  // Use the last record's epoch, not last_epoch(): this replica may have begun an epoch as leader
  // without writing to it, and the new leader's log does not have that epoch.
  LeaderEpoch epoch = epoch_before(end_);
  std::string cut;
  while (auto batch = stream.next()) {
    if (batches.empty() && is_empty_batch_across(*batch, next)) {
      cut = kafka::empty_batch(next, batch->next_offset(), batch->leader_epoch());
      ASSIGN_OR_RETURN(*batch, kafka::BatchView::parse(cut));
    }
    if (batch->base_offset() != next || batch->last_offset_delta() < 0) {
      return absl::InvalidArgumentError(absl::StrCat("a batch at offset ",
                                                     batch->base_offset().value(), " where ",
                                                     next.value(), " should follow"));
    }
    if (batch->leader_epoch() < epoch) {
      return absl::InvalidArgumentError(absl::StrCat(
          "a batch of epoch ", batch->leader_epoch().value(), " after epoch ", epoch.value()));
    }
    if (!batch->crc_matches()) {
      return absl::InvalidArgumentError(
          absl::StrCat("a batch at offset ", next.value(), " whose checksum does not match"));
    }
    if (!fits_relative_offset(end_, batch->last_offset())) break;
    next = batch->next_offset();
    epoch = batch->leader_epoch();
    size += batch->size();
    batches.push_back(*batch);
  }
  if (absl::IsDataLoss(stream.status())) {
    return absl::InvalidArgumentError(stream.status().message());
  }
  const Offset first = end_;
  if (batches.empty()) return Appended{first, first};
  const std::array<std::string_view, 2> pieces = {cut, bytes.substr(cut.size(), size - cut.size())};
  RETURN_IF_ERROR(append(batches, pieces, size, kNoLeaderEpoch, now));
  // Usually only the journal reads a follower's log, and it takes only small appends.
  constexpr size_t kCached = size_t{64} << 10;
  if (size <= kCached) {
    tail_.keep_from(end_);
    tail_.limit_next_chunk(kCached);
    tail_.append(first, end_, pieces);
  } else {
    tail_.clear();
  }
  page_cache_.appended(/*as_follower=*/true);
  return Appended{first, end_};
}

// `epoch` applies to all batches; with kNoLeaderEpoch, each batch carries its own.
absl::Status Log::append(const Batches& batches, absl::Span<const std::string_view> pieces,
                         size_t size, LeaderEpoch epoch, WallTime now) {
  if (invariants_.broken() != nullptr) return absl::FailedPreconditionError(invariants_.broken());
  epochs_.prepare_append(epoch == kNoLeaderEpoch ? batches.front().leader_epoch() : epoch, end_);
  RETURN_IF_ERROR(files_.failed_with(files_.mark_identity_dirty()));
  RETURN_IF_ERROR(files_.failed_with(epochs_.write_if_owed()));
  RETURN_IF_ERROR(files_.failed_with(files_.sync_pending_truncation()));
  RETURN_IF_ERROR(files_.failed_with(roll_before(batches, size, now)));
  if (!active().active()) {
    absl::Status activated = active().activate().status();
    // Its tail was damaged while it was idle. The next read or scrub reports that.
    if (absl::IsDataLoss(activated) && damage_.keeps_gaps()) activated = roll();
    RETURN_IF_ERROR(files_.failed_with(activated));
  }
  active_since_ = active().size() == 0 ? now : active_since(now);
  appended_ = true;
  Segment& segment = active();
  if (!invariants_.require(segment.active(), "the active segment has no index")) {
    return absl::FailedPreconditionError(invariants_.broken());
  }
  const bool first_write = segment.size() == 0;
  uint64_t position = segment.size();
  absl::StatusOr<FilePtr> file = segment.file();
  if (!file.ok()) return files_.failed_with(file.status());
  const absl::Status written = segment.write(pieces);
  if (absl::IsResourceExhausted(written) && batches.size() > 1) {
    // The first batches may have reached the disk whole, and their rollback is not durable yet.
    files_.mark_dirty(*file);
    files_.mark_rolled_back();
  }
  RETURN_IF_ERROR(files_.failed_with(written));
  if (first_write) files_.mark_directory_dirty();
  files_.mark_dirty(*file);
  for (const kafka::BatchView& batch : batches) {
    const LeaderEpoch of_batch = epoch == kNoLeaderEpoch ? batch.leader_epoch() : epoch;
    epochs_.begin(of_batch, end_);
    segment.added(batch, end_, position);
    position += batch.size();
    end_ = advance(end_, int64_t{batch.last_offset_delta()} + 1);
    flush_.appended({of_batch, batch.stored_crc()});
  }
  invariants_.require(position == segment.size(), "a segment's index and its file differ");
  check_offsets();
  if (invariants_.broken() != nullptr) return absl::FailedPreconditionError(invariants_.broken());
  return absl::OkStatus();
}

// The jitter keeps segments that began together from rolling together. It is derived from the file
// name, so that each call uses the same value.
bool Log::is_old(std::chrono::milliseconds age) const {
  const int64_t most = std::min(options_.segment_jitter, options_.segment_age).count();
  const int64_t jitter = most > 0 ? crc32c(active().path(kLogSuffix)) % most : 0;
  return age.count() > options_.segment_age.count() - jitter;
}

absl::Status Log::roll_before(const Batches& batches, size_t bytes, WallTime now) {
  const Segment& segment = active();
  if (segment.size() == 0) return absl::OkStatus();
  int64_t newest_timestamp = -1;
  Offset next = end_;
  for (const kafka::BatchView& batch : batches) {
    newest_timestamp = std::max(newest_timestamp, batch.max_timestamp());
    next = advance(next, int64_t{batch.last_offset_delta()} + 1);
  }
  const uint64_t limit =
      std::min<uint64_t>(static_cast<uint64_t>(options_.segment_bytes), kMaxSegmentBytes);
  const bool full = segment.size() + bytes > limit;
  const bool far = !fits_relative_offset(segment.base(), advance(next, int64_t{-1}));
  // Use record timestamps, as Kafka does, so that copying old records does not roll on each append.
  const int64_t first_timestamp = segment.first_timestamp().value_or(-1);
  const auto age = first_timestamp >= 0
                       ? std::chrono::milliseconds(newest_timestamp - first_timestamp)
                       : now - active_since(now);
  if (!full && !far && !is_old(age)) return absl::OkStatus();
  const bool may_roll =
      options_.sync_each_segment_deletion
          ? flush_.name_is_durable(segment)
          : segments_.size() - segments_.index_of(flush_.durable_end()) <= kMaxUnflushedSegments;
  if (may_roll) return roll();
  if (segment.size() + bytes <= kMaxSegmentBytes && !far) return absl::OkStatus();
  return absl::ResourceExhaustedError(
      absl::StrCat("the log ", directory(), " holds a whole segment that is not flushed yet"));
}

// A crash may keep a later file name and lose an earlier one. Recovery detects a gap, but a log
// without its first segment would look trimmed. So new segments are staged until the first name is
// durable, and their records do not count as durable until they are published.
absl::Status Log::roll() {
  const bool staged = active().staged() ||
                      !(flush_.name_is_durable(segments_[0]) || flush_.name_is_durable(active()));
  ASSIGN_OR_RETURN(const std::vector<FilePtr> indexes, active().close());
  files_.mark_created(indexes);
  segments_.add(end_);
  if (staged) active().stage();
  active_since_.reset();
  // Writing the checkpoint at each roll is enough: recovery derives missing epochs from batches.
  return epochs_.write_if_dirty();
}

// When the active segment got its first record. After a restart, that record's timestamp stands in
// for it. If it has none, or is backfilled history, the time of the last write does.
WallTime Log::active_since(WallTime now) {
  if (!active_since_.has_value()) {
    const WallTime written = home_.disk.modified(active().path(kLogSuffix)).value_or(now);
    const WallTime first(std::chrono::milliseconds(active().first_timestamp().value_or(-1)));
    const bool plausible = first >= WallTime() && written - first <= options_.segment_age;
    active_since_ = std::min(now, plausible ? first : written);
  }
  return *active_since_;
}

absl::Status Log::roll_if_old(WallTime now) {
  RETURN_IF_ERROR(files_.usable());
  tail_.drop_if_idle();
  const bool old = active().size() > 0 && is_old(now - active_since(now));
  if (!old || !flush_.name_is_durable(active())) return absl::OkStatus();
  return files_.failed_with(roll());
}

absl::Status Log::drop_idle_index() {
  RETURN_IF_ERROR(files_.usable());
  if (std::exchange(appended_, false) || active().index_memory() <= options_.idle_index_bytes) {
    return absl::OkStatus();
  }
  const absl::StatusOr<std::vector<FilePtr>> indexes = active().close();
  if (!indexes.ok()) return files_.failed_with(indexes.status());
  if (!indexes->empty()) files_.mark_created(*indexes);
  return absl::OkStatus();
}

absl::Status Log::save_index(uint64_t least_bytes) {
  RETURN_IF_ERROR(files_.usable());
  Segment& segment = active();
  if (!segment.active() || segment.staged() || segment.bytes_since_index_saved() < least_bytes) {
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(epochs_.write_if_dirty());
  return segment.save_index();
}

void Log::set_options(const LogOptions& options) {
  options_ = options;
  home_.index_interval_bytes = index_interval(options);
}

}  // namespace barnabas::storage
